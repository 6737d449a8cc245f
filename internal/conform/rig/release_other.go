//go:build !linux

package rig

import "net"

// Release closes a listener. Only Linux can stop one that another process has too.
func Release(listener net.Listener) error { return listener.Close() }
