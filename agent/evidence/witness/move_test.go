package witness

import (
	"net/netip"
	"testing"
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
