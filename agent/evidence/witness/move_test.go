package witness

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestConfirmationWithThreeDirectors(t *testing.T) {
	type results = map[string]spec.Handshakes

	for name, test := range map[string]struct {
		before, after results
		want          spec.Verdict
	}{
		"the first is down":      {results{"d3": refused}, results{"d3": refused}, spec.VerdictNo},
		"the second is down":     {results{"d2": refused}, results{"d2": refused}, spec.VerdictNo},
		"the second connects":    {results{"d2": refused, "d3": refused}, results{"d2": refused, "d3": answered}, spec.VerdictYes},
		"the second is blocked":  {results{"d2": refused, "d3": silent}, results{"d2": refused, "d3": silent}, spec.VerdictNo},
		"the only one is back":   {nil, results{"d2": refused}, spec.VerdictNo},
		"the usable one is back": {results{"d2": spec.Unusable("off")}, results{"d2": spec.Unusable("off"), "d3": refused}, spec.VerdictNo},
	} {
		f := newDirector(st.State())
		f.partners, f.results = spec.Partners{"d2": "", "d3": ""}, test.before

		run(t, f, func(t *testing.T, w *Witness) {
			w.ProbeMove(t.Context(), []netip.AddrPort{endpoint})
			f.after(0, func() { f.results = test.after })

			began := time.Now()
			got := w.ProbeMove(t.Context(), []netip.AddrPort{endpoint})[endpoint]
			if took := time.Since(began); got.Verdict != test.want || took >= requestTimeout {
				t.Errorf("%s: got %+v after %s, want %s without a timeout", name, got, took, test.want)
			}
		})
	}
}

func TestMoveProbesOnlyTheRequestedEndpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newDirector(withoutService(`"service_ports":["80","25"]`))
		got := newWitness(f).ProbeMove(t.Context(), []netip.AddrPort{endpoint})

		if len(got) != 1 || got[endpoint].Verdict != spec.VerdictYes || len(f.asked) != 1 {
			t.Errorf("results %+v after the probes %v", got, f.asked)
		}
	})
}

func TestWitnessRemembersOnlyConfiguredEndpointsThatResponded(t *testing.T) {
	for name, test := range map[string]struct {
		endpoint netip.AddrPort
		first    spec.Handshakes
		want     bool
	}{
		"a response":   {endpoint, answered, true},
		"no response":  {endpoint, silent, false},
		"another port": {netip.AddrPortFrom(st.VIP(100), 22), answered, false},
	} {
		w := newWitness(newDirector(st.State()))
		var results map[netip.AddrPort]spec.Handshakes
		for _, result := range []spec.Handshakes{test.first, silent} {
			results = map[netip.AddrPort]spec.Handshakes{test.endpoint: result}
			w.Remember(spec.WitnessRequest{Control: true}, spec.WitnessReport{Results: results})
		}

		if got := results[test.endpoint].Worked; got != test.want {
			t.Errorf("%s: it has worked: %t, want %t", name, got, test.want)
		}
	}
}
