package wiretest

import (
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
)

func TestASharedListMissesNoConnection(t *testing.T) {
	inBothFamilies(t, func(s *site) {
		s.a.keep()
		s.a.awaitCount(0)
		beforePrepare := s.open(s.client, 80, "a")

		s.must(s.a.Do(func() error {
			s.a.kernel.Prepare(drain, detour.Forwarding{VIPs: s.vips, To: []netip.Addr{s.b.address}})
			return nil
		}))
		s.a.awaitCount(1)
		afterList := s.open(s.client, 80, "a")

		s.a.forwardTo(s.b)
		s.wantWorking(beforePrepare, afterList)

		s.a.finish()
		s.a.wantClean()
	})
}
