package wiretest

import (
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestInterfaceCache_ShowsEachChangeImmediately(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	has := func(address string) func(spec.NetworkInterface) bool {
		return func(i spec.NetworkInterface) bool {
			return slices.Contains(i.Addresses, netip.MustParsePrefix(address))
		}
	}

	err := h.Do(func() error {
		cache := link.NewInterfaceCache()
		defer cache.Close()

		for _, step := range []struct {
			change string
			shows  func(spec.NetworkInterface) bool
		}{
			{"link add spare type veth peer name peer", func(i spec.NetworkInterface) bool { return i.Addresses != nil }},
			{"addr add 198.51.100.1/24 dev spare", has("198.51.100.1/24")},
			{"addr add 2001:db8::1/64 dev spare", has("2001:db8::1/64")},
			{"link set spare up", func(i spec.NetworkInterface) bool { return i.Up }},
		} {
			before, _ := cache.Get()
			if err := h.IP(t.Context(), step.change); err != nil {
				return err
			}

			after, err := cache.Get()
			if err != nil || step.shows(before["spare"]) || !step.shows(after["spare"]) {
				t.Errorf("ip %s: before %+v, after %+v, error %v", step.change, before["spare"], after["spare"], err)
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
