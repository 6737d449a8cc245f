//go:build !linux

package grade

import (
	"context"
	"errors"
	"os/exec"

	"parley/internal/course"
)

func detach(*exec.Cmd) {}

func isolate(*exec.Cmd) {}

func capacity(course.Limits) int { return 1 }

func (*Options) claimWork(context.Context, string) (release func(), err error) { return func() {}, nil }

func (*Options) claimPort(context.Context, int) (release func(), err error) { return func() {}, nil }

func (b *box) seal(string, uint64) error { return errors.New("only Linux has it") }

func (b *box) separate(context.Context) error { return errors.New("only Linux has it") }

func (b *box) sweep(context.Context) {}

func (b *box) release(context.Context) {}

func (b *box) giveAway(string) error { return nil }

func (b *box) wrap(command []string) []string { return command }

func (b *box) watch(course.Limits) (stop func() []string) { return func() []string { return nil } }
