package serving_test

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestPointerIdentifiesAVIPInEitherList(t *testing.T) {
	t.Parallel()
	v := st.Decode[spec.VRRPInstance](`"virtual_addresses":["192.0.2.1/24"]`,
		`"excluded_addresses":[{"address":"192.0.2.2/24"},{"address":"192.0.2.3/24"}]`)

	for address, want := range map[netip.Addr]string{
		st.VIP(1): "/virtual_addresses/0",
		st.VIP(2): "/excluded_addresses/0",
		st.VIP(3): "/excluded_addresses/1",
		st.VIP(4): "",
	} {
		if got := serving.PointerTo(v, address); got != want {
			t.Errorf("%s: %q, want %q", address, got, want)
		}
	}
}

func TestDuplicateAddressPutsOnlyItsOwnServicesInDoubt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		warning spec.Warning
		want    string
	}{
		"its VIP":         {spec.Warning{Code: spec.WarningDuplicateAddress, Pointer: "/virtual_addresses/0"}, "unknown duplicate_address"},
		"another VIP":     {spec.Warning{Code: spec.WarningDuplicateAddress, Pointer: "/virtual_addresses/1"}, "yes ok"},
		"another warning": {spec.Warning{Code: spec.WarningNoTracker, Pointer: "/virtual_addresses/0"}, "yes ok"},
	} {
		s := director(spec.InstanceActive, passing)
		vi := s.VRRPInstances["vi"]
		vi.WarningDetails = spec.Warnings{c.warning}
		s.VRRPInstances["vi"] = vi

		expect(t, name, serving.Cluster{"d1": s}.Served("web"), c.want)
	}
}
