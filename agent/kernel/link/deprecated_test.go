package link

import (
	"errors"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var _ interface {
	Owns(string, netip.Addr) error
	Provide(spec.VirtualLink, []netip.Prefix) (int, error)
	Refuse([]netip.Addr) error
} = (*Kernel)(nil)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	m, err := NewMemory(&MemoryLedgerOf[Held]{})
	if err != nil {
		t.Fatal(err)
	}
	own, vips := netip.MustParsePrefix("192.0.2.11/24"), []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")}
	m.SetOwn("eth0", own)
	err = errors.Join(m.Owns("eth0", own.Addr()), m.Claim("eth0", vips), m.Refuse([]netip.Addr{vips[0].Addr()}))
	_, errEnsure := m.Ensure("eth0", vips)
	_, errProvide := m.Provide(spec.VirtualLink{Name: "vrrp51", Parent: "eth0", MAC: "00:00:5e:00:01:33"}, nil)
	if err := errors.Join(err, errEnsure, errProvide); err != nil {
		t.Fatal(err)
	}
	m.Steal("eth0", vips[0])
	m.SetTrouble("eth0", "no carrier")
	const want = "eth0 DOWN 192.0.2.11/24\nvrrp51@eth0 DOWN 00:00:5e:00:01:33\ndaddr 192.0.2.100 drop\n"
	if got := m.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
