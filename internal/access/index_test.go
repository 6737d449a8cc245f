package access

import (
	"strings"
	"testing"
)

func TestIndexAgreesWithItsList(t *testing.T) {
	networks := strings.Fields("0.0.0.0/0 10.0.0.0/8 10.1.2.3 ::/0 ::ffff:192.0.2.0/120 2001:db8::/32 fe80::1")
	addresses := strings.Fields("10.1.2.3 10.1.2.4 11.0.0.0 ::ffff:10.1.2.3 192.0.2.9 2001:db8::1 2001:db9::1 fe80::1%eth0")
	for subset := range 1 << len(networks) {
		var list Networks
		for i, network := range networks {
			if subset>>i&1 == 1 && list.Set(network) != nil {
				t.Fatal(network)
			}
		}
		index := list.Index()
		for _, a := range addresses {
			if got := index.Contains(ip(a)); got != list.Contains(ip(a)) {
				t.Errorf("%s in %v: %v", a, list, got)
			}
		}
	}
}
