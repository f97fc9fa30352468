package witness

import (
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestProbeIsRepeatedOnlyIfAFilterMayHaveDroppedIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		from := func(host byte, result spec.Handshakes) spec.Handshakes {
			result.Client = netip.AddrPortFrom(st.VIP(host), 40000)
			return result
		}
		f := newDirector(st.State())
		w := newWitness(f)
		for _, step := range []struct {
			name, partner string
			result        spec.Handshakes
			filters       bool
			requests      int
			admitted      string
		}{
			{"a new source is dropped", "d2", from(12, silent), true, 2, "[192.0.2.12]"},
			{"a known source is dropped", "d2", from(12, silent), true, 1, ""},
			{"the report has no source", "d2", silent, true, 1, ""},
			{"another source succeeds", "d2", from(13, answered), true, 1, "[192.0.2.13]"},
			{"there is no filter", "d2", from(14, silent), false, 1, "[192.0.2.14]"},
			{"the partner is replaced", "d3", from(15, silent), true, 2, "[192.0.2.15]"},
		} {
			admitted := ""
			w.Admit = func(sources []netip.Addr) bool { admitted = fmt.Sprint(sources); return step.filters }
			f.partners, f.results[step.partner], f.asked[endpoint] = spec.Partners{step.partner: ""}, step.result, 0
			_, err := w.askAdmitted(t.Context(), step.partner, spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}})
			if err != nil || f.asked[endpoint] != step.requests || admitted != step.admitted {
				t.Errorf("%s: %d requests, admitted %q, %v", step.name, f.asked[endpoint], admitted, err)
			}
		}
	})
}
