package spec

import (
	"net/netip"
	"strings"
	"testing"
)

func TestPrefixWarnings(t *testing.T) {
	for _, test := range []struct{ vip, own, fix string }{
		{"10.77.0.100/8", "10.77.0.11/24", "write 10.77.0.100/24"},
		{"2001:db8::100/32", "2001:db8::11/64", "write 2001:db8::100/64"},
		{"10.77.0.100/24", "10.77.0.11/24", ""},
		{"10.77.0.100/32", "10.77.0.11/24", ""},
		{"10.77.0.100/16", "10.77.0.11/24 10.77.1.11/16", ""},
		{"10.78.0.100/24", "10.77.0.11/24", ""},
		{"10.77.0.100/24", "10.77.0.100/32", ""},
	} {
		v, fix := VRRPInstance{VirtualAddresses: []netip.Prefix{netip.MustParsePrefix(test.vip)}}, ""
		for _, w := range v.PrefixWarnings(func(string) (own []netip.Prefix) {
			for p := range strings.FieldsSeq(test.own) {
				own = append(own, netip.MustParsePrefix(p))
			}
			return own
		}) {
			fix = w.Fix
		}
		if fix != test.fix {
			t.Errorf("%s on %s: %q, want %q", test.vip, test.own, fix, test.fix)
		}
	}
}
