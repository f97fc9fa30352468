package witness

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestWorkingVIPDoesNotHideOneThatRefuses(t *testing.T) {
	const (
		addresses         = `"excluded_addresses":[{"address":"2001:db8::100/64"},{"address":"192.0.2.101/24"}]`
		declared, checked = `"service_ports":["80"]`, `"track_scripts":{"proxy":{}}`
		ipv6, second      = "[2001:db8::100]:80", "192.0.2.101:80"
	)
	script := spec.Change{Kind: spec.KindCheckScript, Key: "proxy", Value: st.Decode[spec.CheckScript](`"tcp":{"port":80}`)}
	state := func(ports string) spec.Desired { return st.With(withoutService(addresses, ports), script) }

	for name, c := range map[string]struct {
		desired spec.Desired
		closed  string
		want    spec.Reason
	}{
		"declared, IPv6":       {state(declared), ipv6, spec.ReasonVIPRefuses},
		"declared, second VIP": {state(declared), second, spec.ReasonVIPRefuses},
		"checked, IPv6":        {state(checked), ipv6, spec.ReasonVIPRefuses},
		"checked, second VIP":  {state(checked), second, spec.ReasonWitnessed},
		"another port is open": {state(`"service_ports":["80","25"]`), ipv6, spec.ReasonWitnessed},
		"IPVS serves it":       {st.With(state(declared), st.Web(`"port":25`)), "192.0.2.100:80", spec.ReasonWitnessed},
	} {
		f := newDirector(c.desired)
		f.closed = []string{c.closed}
		run(t, f, func(t *testing.T, w *Witness) {
			time.Sleep(deadline)

			// The verdict takes part in moves, so it must not change.
			if got := w.Path(vi); got.Reason != c.want || got.Verdict != spec.VerdictYes || got.Detail == "" {
				t.Errorf("%s: path %+v, want %s with a detail", name, got, c.want)
			}

			f.after(deadline, func() { f.closed = nil })
			if got := w.Path(vi); got.Reason != spec.ReasonWitnessed || got.Detail != "" {
				t.Errorf("%s: after the repair, the path is %+v", name, got)
			}
		})
	}
}
