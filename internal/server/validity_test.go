package server

import (
	"crypto/tls"
	"crypto/x509"
	"testing"
	"time"
)

func TestHealthKnowsTheValidity(t *testing.T) {
	const day = 24 * time.Hour
	from := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	var c certificate
	c.current.Store(&tls.Certificate{Leaf: &x509.Certificate{NotBefore: from, NotAfter: from.Add(day)}})
	for after, works := range map[time.Duration]bool{-day: false, -time.Minute: true, time.Hour: true, 2 * day: false} {
		if err := c.failure(from.Add(after)); (err == nil) != works {
			t.Errorf("after %v: %v", after, err)
		}
	}
}
