package relay

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestHealthyPairSendsNothing(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		sent := func() int64 { return d1.requests.Load() + d2.requests.Load() + d2.solicitations.Load() }

		before := sent()
		wantHolder(t, time.Minute, d1)
		if n := sent() - before; n != 0 {
			t.Errorf("%d requests", n)
		}
	})
}

func TestBackupStaysOnlyWithBothProofs(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		faults
		stays bool
	}{
		"both work":           {faults{}, true},
		"slow API":            {faults{delay: 1500 * time.Millisecond}, true},
		"lossy network":       {faults{lossyARP: true}, true},
		"frozen partner":      {faults{delay: time.Hour}, false},
		"broken API":          {faults{apiErr: errBroken}, false},
		"broken prober":       {faults{arpErr: errBroken}, false},
		"ARP but no IP":       {faults{dropsOwn: true, dropsVIP: true}, false},
		"only the VIP passes": {faults{dropsOwn: true}, true},
		"no IP on the backup": {faults{dropsOwn: true, dropsVIP: true, dropsRouter: true}, true},
		"busy service":        {faults{dropsVIP: true}, true},
		"proxy ARP":           {faults{proxyARP: true}, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onPair(t, func(t *testing.T, d1, d2 *director) {
				d2.faults.Store(&c.faults)
				d1.setVersion(t, spec.VRRPv2)
				blocked, received := time.Now(), d2.status().AdvertsReceived

				time.Sleep(time.Minute)
				s := d2.status()
				if stayed := s.BecameActive == 0; stayed != c.stays || s.AdvertsBlocked != c.stays || s.AdvertsReceived != received {
					t.Errorf("status: %+v", s)
				}
				if took := s.Since.Sub(blocked); took > spec.ActiveDownInterval(spec.VRRPv3, 100, time.Second) {
					t.Errorf("the takeover took %s", took)
				}
			})
		})
	}
}

func TestBothDirectorsWarnOnlyWhileAdvertsStayAway(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		want := func(after time.Duration, warns bool) {
			t.Helper()
			wantHolder(t, after, d1)
			for _, s := range []spec.VRRPInstanceStatus{d1.status(), d2.status()} {
				if slices.ContainsFunc(s.WarningDetails, func(w spec.Warning) bool { return w.Code == spec.WarningAdvertsBlocked }) != warns {
					t.Errorf("warnings of the %s director: %v", s.State, s.Warnings)
				}
			}
		}

		d1.setVersion(t, spec.VRRPv2)
		want(2*time.Second, false)
		want(3*time.Second, true)

		d1.setVersion(t, spec.VRRPv3)
		want(5*time.Second, false)
	})
}

func TestElectionsWorkWithoutAdverts(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		d1.setVersion(t, spec.VRRPv2)
		wantHolder(t, 5*time.Second, d1)

		if err := d1.engine.Failover(t.Context(), "web"); err != nil {
			t.Fatal(err)
		}
		wantHolder(t, time.Minute, d2)

		if err := d1.engine.EndFailover("web"); err != nil {
			t.Fatal(err)
		}
		wantHolder(t, 4*time.Second, d1)

		d1.instance.Priority = 50
		d1.apply(t)
		wantHolder(t, 4*time.Second, d2)
	})
}

func TestSurvivorAnnouncesAfterAnOutageOfBothChannels(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		// On another ID, the holder does not even notice its rival's adverts. Nor can it confirm that the rival is active.
		d1.faults.Store(&faults{arpErr: errBroken})
		d2.faults.Store(&faults{apiErr: errBroken})
		d2.instance.VirtualRouterID++
		d2.apply(t)
		time.Sleep(10 * time.Minute)

		before := len(d1.links.Announced())
		d2.faults.Store(&faults{})
		wantHolder(t, maxBackoff+time.Second, d1)
		if len(d1.links.Announced()) == before {
			t.Error("neighbors still send to the director that has stepped down")
		}

		time.Sleep(time.Minute)
		before = len(d1.links.Announced())
		if time.Sleep(time.Minute); len(d1.links.Announced()) > before {
			t.Error("the announcements do not end")
		}
	})
}

func TestLateResponseDoesNotUndoAResignation(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		d2.faults.Store(&faults{apiErr: errBroken})
		requested := time.Now()
		stale, err := d1.engine.Election(t.Context())
		if err != nil {
			t.Fatal(err)
		}

		time.Sleep(time.Millisecond)
		time.AfterFunc(100*time.Millisecond, func() { d2.engine.Relay(requested, stale.Instances) })
		if err := d1.engine.Failover(t.Context(), "web"); err != nil {
			t.Error(err)
		}
	})
}

func TestPartnerThatCannotBeAskedIsNotPolled(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, _ *director) {
		d1.faults.Store(&faults{apiErr: peers.ErrNoAccess})
		d1.requests.Store(0)
		d1.relay.Doubt()

		if time.Sleep(time.Minute); d1.requests.Load() != 1 {
			t.Errorf("%d requests", d1.requests.Load())
		}
	})
}

// The instances share a VIP, as they do while it moves between them, and alternate between the directors.
func TestManyInstancesStayApartAndShareTheirRequests(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		const instances = 20
		for side, d := range []*director{d1, d2} {
			all := map[string]spec.VRRPInstance{}
			for i := range instances {
				v := d.instance
				v.VirtualRouterID, v.Priority = 1+i+100*side, 150-50*((i+side)%2)
				v.VirtualAddresses = append([]netip.Prefix{netip.MustParsePrefix(fmt.Sprintf("192.0.2.%d/24", 200+i))}, v.VirtualAddresses...)
				all[fmt.Sprint("web", i)] = v
			}
			if err := d.engine.Set(all); err != nil {
				t.Fatal(err)
			}
		}

		time.Sleep(10 * time.Second)
		d2.solicitations.Store(0)
		time.Sleep(10 * time.Second)

		if one, two := len(d1.engine.Holding()), len(d2.engine.Holding()); one != instances/2 || two != instances/2 {
			t.Errorf("the directors are active in %d and %d instances", one, two)
		}
		if n := d2.solicitations.Load(); n > 22 {
			t.Errorf("%d solicitations in 10 intervals", n)
		}
	})
}

func TestFloodOfPromptsCausesFewRequestsAndPreventsNoFailover(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		go func() {
			for goroutine.Sleep(t.Context(), minGap) {
				d2.relay.Prompt()
			}
		}()

		d2.requests.Store(0)
		time.Sleep(10 * time.Second)
		if n := d2.requests.Load(); n < 100 || n > 150 {
			t.Errorf("%d requests in 10 s", n)
		}

		d1.setVersion(t, spec.VRRPv2)
		if err := d1.engine.Failover(t.Context(), "web"); err != nil {
			t.Error(err)
		}
	})
}

func TestHolderAnnouncesOnceForAPartnerThatHasRestarted(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		announces := func(event func()) bool {
			before := len(d1.links.Announced())
			event()
			wantHolder(t, time.Second, d1)
			return len(d1.links.Announced()) > before
		}
		restart := func() {
			_ = d2.engine.Set(nil) // apply reports a broken engine
			d2.apply(t)
		}
		returnPromoted := func() {
			theirs := spec.ElectionState{
				State: spec.InstanceFault, Source: netip.MustParseAddr("192.0.2.12"), Interval: spec.Duration(time.Second),
				Started: new(spec.Duration(0)), Promoted: true,
			}
			d1.engine.Relay(time.Now(), map[string]spec.ElectionState{"web": theirs})
		}

		got := []bool{announces(d1.relay.Prompt), announces(restart), announces(d1.relay.Prompt), announces(returnPromoted)}
		if want := []bool{false, true, false, false}; !slices.Equal(got, want) {
			t.Errorf("announcements: %v, want %v", got, want)
		}
	})
}

func TestFirewallThatAdmitsOnlyTheVIPCausesNoSplitBrainLater(t *testing.T) {
	t.Parallel()
	onPair(t, func(t *testing.T, d1, d2 *director) {
		d1.faults.Store(&faults{dropsOwn: true})
		d2.faults.Store(&faults{dropsOwn: true})
		d1.setVersion(t, spec.VRRPv2)
		wantHolder(t, time.Minute, d1)

		d2.instance.Priority = 200
		d2.apply(t)
		wantHolder(t, 10*time.Second, d2)
	})
}
