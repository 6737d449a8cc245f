//go:build !linux && !darwin && !windows

package main

import (
	"errors"
	"os"
)

func flushKeys(*os.File) error { return errors.ErrUnsupported }
