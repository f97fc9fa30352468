package witness

import (
	"context"
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/spectest"
)

func newProber() *Prober {
	return &Prober{
		Enabled: func() bool { return true }, Carrier: func(string) error { return nil }, Addresses: func() []netip.Addr { return nil },
		States:     func() (stored, running spec.Desired) { return st.State(), st.State() },
		Handshakes: func(context.Context, netip.AddrPort, int, map[netip.Addr]bool) spec.Handshakes { return answered },
	}
}

func TestProberSendsOnlyWhereItCanWitness(t *testing.T) {
	other := netip.AddrPortFrom(st.VIP(7), 80)
	for want, change := range map[string]func(*Prober){
		"":                                   func(*Prober) {},
		"its agent.hcl has witness = false":  func(p *Prober) { p.Enabled = func() bool { return false } },
		"no carrier":                         func(p *Prober) { p.Carrier = func(string) error { return errors.New("no carrier") } },
		"it is a real server of the service": func(p *Prober) { p.Addresses = func() []netip.Addr { return []netip.Addr{st.Address(2).Addr()} } },
	} {
		p := newProber()
		change(p)
		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint, other}, Handshakes: 1}).Results
		if got[endpoint].Reason != want || (got[endpoint] == answered) != (want == "") || got[other].Outcome != spec.HandshakeUnusable {
			t.Errorf("results %+v, want the reason %q, and nothing sent to another address", got, want)
		}
	}
}

func TestProberBoundsItsRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := newProber(), time.Now()
		const requests = 10 * handshakeRate / spec.MaxHandshakes
		for range requests {
			p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}, Handshakes: spec.MaxHandshakes})
		}
		if took := time.Since(began); took < 8*time.Second || took > 10*time.Second {
			t.Errorf("the handshakes of 10 s took %s, want them to use a burst of 1 s", took)
		}
	})
}
