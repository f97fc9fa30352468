package witness

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func newProber() *Prober {
	return &Prober{
		Enabled: func() bool { return true }, Carrier: func(string) error { return nil }, Addresses: func() []netip.Addr { return nil },
		Election:   func(context.Context) (spec.Election, error) { return spec.Election{}, nil },
		Instance:   func(string) spec.VRRPInstanceStatus { return spec.VRRPInstanceStatus{} },
		Remember:   func(spec.WitnessRequest, spec.WitnessReport) {},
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

func TestProberReadsTheHostsAddressesOnlyForRealServers(t *testing.T) {
	withoutServers := st.State()
	withoutServers.RealServers = nil

	for want, state := range []spec.Desired{withoutServers, st.State()} {
		p, reads := newProber(), 0
		p.States = func() (stored, running spec.Desired) { return state, state }
		p.Addresses = func() []netip.Addr { reads++; return nil }

		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint, endpoint}, Handshakes: 1}).Results[endpoint]
		if got != answered || reads != want {
			t.Errorf("result %+v after %d reads, want %d", got, reads, want)
		}
	}
}

func TestDisconnectedProberAbstains(t *testing.T) {
	for disconnected, want := range map[bool]spec.HandshakeOutcome{false: spec.HandshakeSilent, true: spec.HandshakeUnusable} {
		p := newProber()
		p.Disconnected = func(context.Context, string, netip.Addr) (bool, bool) { return disconnected, true }
		p.Handshakes = func(context.Context, netip.AddrPort, int, map[netip.Addr]bool) spec.Handshakes {
			return spec.Handshakes{Outcome: spec.HandshakeSilent}
		}

		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}, Handshakes: 1}).Results[endpoint]
		if got.Outcome != want {
			t.Errorf("disconnected %t: %+v", disconnected, got)
		}
	}
}

func TestProberDoubtsItsLinkOnlyIfNothingArrives(t *testing.T) {
	for name, test := range map[string]struct {
		advertOverdue bool
		vip, holder   spec.Handshakes
		want          bool
	}{
		"nothing arrives":      {true, silent, silent, true},
		"adverts arrive":       {false, silent, silent, false},
		"the holder responds":  {true, silent, refused, false},
		"the VIP refuses":      {true, refused, silent, false},
		"some servers respond": {true, lossy, silent, false},
	} {
		p := newProber()
		p.Disconnected = func(context.Context, string, netip.Addr) (bool, bool) { return false, false }
		p.Instance = func(string) spec.VRRPInstanceStatus {
			return spec.VRRPInstanceStatus{VRRPInstanceState: spec.VRRPInstanceState{ActiveRouter: st.VIP(11).String()}}
		}
		p.Election = func(context.Context) (spec.Election, error) {
			return spec.Election{Instances: map[string]spec.ElectionState{"vi": {AdvertOverdue: test.advertOverdue}}}, nil
		}
		p.Handshakes = func(_ context.Context, to netip.AddrPort, _ int, _ map[netip.Addr]bool) spec.Handshakes {
			if to == endpoint {
				return test.vip
			}
			return test.holder
		}

		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}, Handshakes: 1}).Results[endpoint]
		if got.Isolated != test.want || got.Control != "" {
			t.Errorf("%s: %+v", name, got)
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

func TestUDPQueriesHaveALowerRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := newProber(), time.Now()
		for range 20 {
			p.Probe(t.Context(), spec.WitnessRequest{Endpoints: slices.Repeat([]netip.AddrPort{endpoint}, 100), Handshakes: 1, UDP: true})
		}
		if took := time.Since(began); took < 8*time.Second {
			t.Errorf("2,000 queries were admitted within %s", took)
		}
	})
}

func TestReaderCannotUseUpTheRateOfOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProber()
		reader, stop := context.WithCancel(quota.WithAccount(t.Context(), quota.Account{Credential: "monitoring"}))
		defer stop()
		largest := spec.WitnessRequest{Endpoints: slices.Repeat([]netip.AddrPort{endpoint}, spec.MaxWitnessEndpoints), Handshakes: spec.MaxHandshakes}
		for range 10 {
			go p.Probe(reader, largest)
		}
		synctest.Wait()

		for _, account := range []quota.Account{{Partner: "192.0.2.12"}, {Credential: "operator"}} {
			began := time.Now()
			report := p.Probe(quota.WithAccount(t.Context(), account), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}, Handshakes: 1})
			if got := report.Results[endpoint]; got != answered || time.Since(began) > 0 {
				t.Errorf("%+v got %+v after %s", account, got, time.Since(began))
			}
		}
	})
}
