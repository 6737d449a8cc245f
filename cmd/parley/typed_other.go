//go:build !linux && !darwin && !windows

package main

import (
	"errors"
	"os"
)

func flushKeys(*os.File) error { return errors.ErrUnsupported }

func inBackground(*os.File) bool { return false }

func columns(*os.File) int { return 0 }
