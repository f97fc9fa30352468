package reach

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// peak returns the most probes that the director has sent in any second.
func (d *director) peak() (most int) {
	first := 0
	for last, at := range d.sent {
		for at.Sub(d.sent[first]) > time.Second {
			first++
		}
		most = max(most, last-first+1)
	}
	return most
}

// withDeadBackends gives the directors neighbors that never reply.
func withDeadBackends(p *pair) {
	for host := range byte(7) {
		p.a.recent = append(p.a.recent, netip.AddrFrom4([4]byte{192, 0, 2, 21 + host}))
	}
	p.b.recent = p.a.recent
}

// addVLANs puts an instance on each of some interfaces of the same port.
func (d *director) addVLANs(count byte) {
	instances := map[string]spec.VRRPInstance{}
	for i := range count {
		address := netip.PrefixFrom(netip.AddrFrom4([4]byte{192, 0, 2, 100 + i}), 24)
		instances["web"+strings.Repeat("'", int(i))] = spec.VRRPInstance{
			Interface: fmt.Sprint("eth0.", i), VirtualAddresses: []netip.Prefix{address}, YieldOn: []string{spec.YieldOnNetwork},
		}
	}
	d.watcher.SetInstances(instances)
}

func TestFailuresStayWithinTheBudget(t *testing.T) {
	for name, event := range map[string]func(*pair){
		"router":       func(p *pair) { p.a.routerReplies, p.b.routerReplies = never, never },
		"one director": func(p *pair) { p.a.routerReplies = never },
		"isolated":     func(p *pair) { p.a.sendOnly, p.b.sendOnly = true, true },
		"separate API": func(p *pair) { p.a.sendOnly, p.separateAPI = true, true },
		"trunk":        func(p *pair) { p.a.addVLANs(3); p.b.addVLANs(3); p.a.sendOnly = true },
	} {
		onPair(t, withDeadBackends, func(t *testing.T, p *pair) {
			event(p)
			p.pass(time.Minute)
			if p.a.peak() > 9 || p.b.peak() > 9 || p.a.network().Reason == "" {
				t.Errorf("%s: up to %d and %d probes a second, and %+v", name, p.a.peak(), p.b.peak(), p.a.network())
			}
		})
	}
}

func TestLastingSilenceLeavesRoomForTheKernel(t *testing.T) {
	onPair(t, withDeadBackends, func(t *testing.T, p *pair) {
		p.a.sendOnly = true
		p.pass(detectionTime)
		p.a.sent = nil
		if !p.a.moved {
			t.Error("the bystanders have delayed the resignation")
		}

		p.pass(time.Minute)
		if got := p.a.peak(); got > 3 {
			t.Errorf("up to %d probes a second", got)
		}
	})
}

func TestEveryBystanderGetsItsTurn(t *testing.T) {
	onPair(t, withDeadBackends, func(t *testing.T, p *pair) {
		p.b.stopped, p.a.routerReplies, p.a.recent = true, never, append(p.a.recent, client)
		p.pass(20 * time.Second)
		wantReason(t, p.a, spec.ReasonRouterLost)
	})
}

func TestProbesThatWaitHaveNotFailed(t *testing.T) {
	onPair(t, func(p *pair) { p.a.addVLANs(30); p.b.addVLANs(30) }, func(t *testing.T, p *pair) {
		for range 60 {
			p.a.watcher.Budget.Spend("eth0", 30*12)
			p.pass(time.Second)
			wantReason(t, p.a, "")
		}
	})
}

func TestLostRouterOnATrunkIsProven(t *testing.T) {
	onPair(t, func(p *pair) { p.a.addVLANs(8); p.b.addVLANs(8) }, func(t *testing.T, p *pair) {
		p.a.routerReplies = never
		p.pass(time.Minute)
		if n := p.a.network(); !n.IsReachedBy("b") {
			t.Errorf("%+v", n)
		}
	})
}

// timeToProve returns how long the holder takes to find that all of its VLANs have failed.
func (p *pair) timeToProve(vlans int) time.Duration {
	began := time.Now()
	for i := range vlans {
		instance := "web" + strings.Repeat("'", i)
		for time.Since(began) < time.Minute {
			if _, deaf := p.a.deaf[instance]; deaf || p.a.watcher.State(instance).IsReachedBy("b") {
				break
			}
			p.pass(10 * time.Millisecond)
		}
	}
	return time.Since(began)
}

func TestTrunksFailOverInTime(t *testing.T) {
	for vlans, limit := range map[byte]int{2: 9, 3: 9, 4: 36, 12: 108, 100: 900} {
		trunk := func(p *pair) { withDeadBackends(p); p.a.addVLANs(vlans); p.b.addVLANs(vlans) }

		for name, fail := range map[string]func(*director){
			"router": func(d *director) { d.routerReplies = never },
			"deaf":   func(d *director) { d.sendOnly = true },
		} {
			allowed := detectionTime
			if name == "deaf" && vlans == 3 {
				allowed = 5300 * time.Millisecond // its 33 probes share a single budget, so it exceeds the five seconds
			}

			// The worst time is just after a round. The backup's own round may then delay its proof.
			for _, after := range []time.Duration{0, idleInterval - holderInterval, idleInterval - crowdedInterval} {
				onPair(t, trunk, func(t *testing.T, p *pair) {
					nextRound := housekeeping.Floor(time.Now(), idleInterval).Add(idleInterval)
					p.pass(time.Until(nextRound) + after + 10*time.Millisecond)
					fail(p.a)

					if took := p.timeToProve(int(vlans)); took > allowed {
						t.Errorf("%s, %d VLANs, after %s: took %s", name, vlans, after, took)
					}
					if peak := max(p.a.peak(), p.b.peak()); peak > limit {
						t.Errorf("%s, %d VLANs: up to %d probes a second", name, vlans, peak)
					}
				})
			}
		}
	}
}
