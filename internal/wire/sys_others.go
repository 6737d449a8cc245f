//go:build !linux

package wire

import "net"

// bequeath does nothing: on systems without a polling loop, Go accepts all connections.
func bequeath(uintptr, net.KeepAliveConfig) {}

// limitUnsent does nothing: only Linux needs [Pieces].
func limitUnsent(uintptr, int) {}

func notSent(int) uint32 { return 0 }

func acknowledged(int) uint32 { return 0 }
