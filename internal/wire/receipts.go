package wire

// Receipts notices that a peer's TCP acknowledges bytes (P-71c). A write shows that only after up to
// 64 KiB, or not at all while TCP repairs losses. Only Linux tells. The zero value is ready.
type Receipts struct{ bytes uint32 }

// Arrived reports whether the peer has acknowledged a byte since the last call.
func (r *Receipts) Arrived(fd uintptr) bool {
	before := r.bytes
	r.bytes = acknowledged(int(fd))
	return r.bytes != before
}
