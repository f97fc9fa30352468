package reach

import (
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// detectionTime leaves Skew_Time of the five seconds in which a VIP moves.
const detectionTime = 4200 * time.Millisecond

func withoutRouter(p *pair) { p.a.routers, p.b.routers = nil, nil }

func wantReason(t *testing.T, d *director, want string) {
	t.Helper()
	if got := d.network(); got.Reason != want {
		t.Fatalf("director %s reports %+v, want the reason %q", d.watcher.Name, got, want)
	}
}

func TestLostRouterIsProvenAndRepeatsAreDamped(t *testing.T) {
	onPair(t, nil, func(t *testing.T, p *pair) {
		for failure := range 25 {
			p.a.routerReplies = never
			p.pass(detectionTime)
			if n := p.a.network(); !n.IsReachedBy("b") || len(p.a.deaf) > 0 {
				t.Fatalf("failure %d: %+v, deaf %v", failure, n, p.a.deaf)
			}

			// Each failure begins at another phase of the rounds.
			p.a.routerReplies = nil
			p.pass(2*idleInterval - detectionTime + 100*time.Millisecond)
			wantReason(t, p.a, "")
			if flapping := !p.a.network().FlappingUntil.IsZero(); flapping != (failure > 0) {
				t.Fatalf("failure %d: flapping is %t", failure, flapping)
			}
		}

		p.pass(maxFlapping)
		if n := p.a.network(); n != (spec.NetworkState{}) {
			t.Errorf("a stable network reports %+v", n)
		}
	})
}

func TestNothingMoves(t *testing.T) {
	onceEvery := func(gap time.Duration) func() bool {
		var last time.Time
		return func() bool {
			if time.Since(last) < gap {
				return false
			}
			last = time.Now()
			return true
		}
	}

	for name, event := range map[string]func(*pair){
		"the router dies and returns": func(p *pair) {
			for down := time.Duration(0); down < 15*time.Second; down += 130 * time.Millisecond {
				p.a.routerReplies, p.b.routerReplies = never, never
				p.pass(down)
				p.a.routerReplies, p.b.routerReplies = nil, nil
				p.pass(3 * time.Second)
			}
		},
		"the router limits its rate": func(p *pair) {
			p.a.routerReplies, p.b.routerReplies = onceEvery(7*time.Second), onceEvery(time.Second)
		},
		"packets are lost":        func(p *pair) { p.loss = 0.02 },
		"the prober breaks":       func(p *pair) { p.a.broken = syscall.EPERM },
		"the route changes":       func(p *pair) { p.a.routers, p.a.routerReplies = []netip.Addr{client}, never },
		"the partner stops":       func(p *pair) { p.b.stopped = true },
		"only a client is left":   func(p *pair) { p.b.stopped, p.a.routerReplies, p.a.recent = true, never, []netip.Addr{client} },
		"the whole network fails": func(p *pair) { p.separateAPI, p.a.sendOnly, p.b.sendOnly = true, true, true },
	} {
		t.Run(name, func(t *testing.T) {
			onPair(t, nil, func(t *testing.T, p *pair) {
				event(p)
				p.pass(30 * time.Minute)
				if p.a.moved || p.b.moved {
					t.Errorf("a moved: %t, b moved: %t", p.a.moved, p.b.moved)
				}
			})
		})
	}
}

func TestReportsWithoutTheAttribute(t *testing.T) {
	onPair(t, func(p *pair) { p.a.configure(); p.b.configure() }, func(t *testing.T, p *pair) {
		p.a.routerReplies, p.b.routerReplies = never, never
		p.pass(15 * time.Second)
		wantReason(t, p.a, spec.ReasonRouterDown)

		p.a.routerReplies = nil
		p.pass(15 * time.Second)
		wantReason(t, p.a, "")
		wantReason(t, p.b, spec.ReasonCutOff)

		p.a.sendOnly = true
		p.pass(15 * time.Second)
		wantReason(t, p.a, spec.ReasonRouterLost)
		if p.a.moved {
			t.Error("it resigned")
		}
	})
}

func TestRouterThatNeverReplied(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(*pair)
		want    string
	}{
		"to any director":  {func(p *pair) { p.a.routerReplies, p.b.routerReplies = never, never }, ""},
		"to this director": {func(p *pair) { p.a.routerReplies = never }, spec.ReasonCutOff},
		"is the VIP":       {func(p *pair) { p.a.routers, p.b.routers = []netip.Addr{vip.Addr()}, []netip.Addr{vip.Addr()} }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			onPair(t, c.prepare, func(t *testing.T, p *pair) {
				wantReason(t, p.a, c.want)
				if p.a.moved {
					t.Error("it moves the VIP")
				}
			})
		})
	}
}

func TestRouterThatRepliedOnlyBeforeThisDirectorAsked(t *testing.T) {
	onPair(t, func(p *pair) { p.a.routers = nil }, func(t *testing.T, p *pair) {
		p.pass(time.Minute)
		p.a.routerReplies, p.b.routerReplies = never, never
		p.a.routers = []netip.Addr{gateway}
		p.pass(20 * time.Second)
		wantReason(t, p.a, spec.ReasonRouterDown)

		p.b.routerReplies = nil
		p.pass(10 * time.Second)
		wantReason(t, p.a, spec.ReasonCutOff)
	})
}

func TestVIPsAreAnnouncedToARouterThatReturns(t *testing.T) {
	onPair(t, nil, func(t *testing.T, p *pair) {
		p.a.routerReplies = never
		p.pass(time.Minute)
		early := p.a.announcements

		p.a.routerReplies = nil
		p.pass(time.Minute)
		if early != 0 || p.a.announcements != 1 {
			t.Errorf("%d announcements before the repair and %d in all, want 0 and 1", early, p.a.announcements)
		}
	})
}

func TestExpiredRouteIsNoRepair(t *testing.T) {
	onPair(t, nil, func(t *testing.T, p *pair) {
		p.a.routerReplies = never
		p.pass(time.Minute)
		p.a.routers = nil
		p.pass(time.Minute)
		wantReason(t, p.a, spec.ReasonCutOff)
	})
}

func TestHolderThatReceivesNothingResigns(t *testing.T) {
	for name, prepare := range map[string]func(*pair){
		"with a router":           nil,
		"without a router":        withoutRouter,
		"since its start":         func(p *pair) { withoutRouter(p); p.a.sendOnly = true },
		"separate API":            func(p *pair) { p.separateAPI = true },
		"separate API, no router": func(p *pair) { withoutRouter(p); p.separateAPI = true },
	} {
		t.Run(name, func(t *testing.T) {
			onPair(t, prepare, func(t *testing.T, p *pair) {
				p.pass(time.Until(housekeeping.Floor(time.Now(), idleInterval)) + idleInterval + time.Millisecond)
				p.a.sendOnly = true
				p.pass(detectionTime)
				if p.separateAPI && p.a.routers == nil {
					p.pass(time.Second) // the proof is an advert
				}
				if fault, deaf := p.a.deaf["web"]; !deaf || fault != "" || p.a.network().ReachedBy != "" {
					t.Fatalf("deaf %v, %+v", p.a.deaf, p.a.network())
				}

				p.b.state = spec.InstanceActive
				p.pass(time.Minute)
				if fault, deaf := p.a.deaf["web"]; !deaf || (fault != "") != p.separateAPI {
					t.Fatalf("with an active successor: deaf %v", p.a.deaf)
				}

				p.a.sendOnly = false
				p.pass(time.Second)
				wantReason(t, p.a, "")
				if len(p.a.deaf) > 0 {
					t.Errorf("after the repair: deaf %v", p.a.deaf)
				}
			})
		})
	}
}

func TestHealthyPairIsNearlyIdle(t *testing.T) {
	onPair(t, nil, func(t *testing.T, p *pair) {
		p.a.probes, p.b.probes, p.a.queries, p.b.queries = 0, 0, 0, 0
		p.pass(10 * time.Minute)
		if p.a.probes > 241 || p.b.probes > 61 || p.a.queries+p.b.queries > 0 {
			t.Errorf("%d and %d probes, %d and %d queries", p.a.probes, p.b.probes, p.a.queries, p.b.queries)
		}
	})
}

func TestDirectorThatStartsCutOffAsksUntilAPartnerResponds(t *testing.T) {
	onPair(t, func(p *pair) {
		p.a.configure()
		p.a.routerReplies, p.b.stopped = never, true
	}, func(t *testing.T, p *pair) {
		p.b.stopped = false
		p.pass(10 * time.Second)
		wantReason(t, p.a, spec.ReasonCutOff)
	})
}

func TestHoldersClientsShowWhosePortIsDeadOnANetworkWithoutARouter(t *testing.T) {
	for _, holderFails := range []bool{true, false} {
		prepare := func(p *pair) {
			withoutRouter(p)
			p.separateAPI, p.a.recent = true, []netip.Addr{client}
		}

		onPair(t, prepare, func(t *testing.T, p *pair) {
			p.a.sendOnly, p.b.sendOnly, p.a.dropsAdverts = holderFails, !holderFails, true
			p.b.watcher.Trigger() // an advert is overdue
			p.pass(7 * time.Second)

			if p.a.moved != holderFails || p.b.moved == holderFails {
				t.Errorf("the holder's port is dead: %t; deaf are a: %v, b: %v", holderFails, p.a.deaf, p.b.deaf)
			}
		})
	}
}

func TestOnlyTheLossOfAllRoutersPutsTheClientsInQuestion(t *testing.T) {
	for want, routers := range map[spec.Verdict][]netip.Addr{spec.VerdictUnknown: {gateway}, spec.VerdictYes: {gateway, client}} {
		onPair(t, func(p *pair) { p.a.routers, p.b.routers = routers, routers }, func(t *testing.T, p *pair) {
			p.a.routerReplies, p.b.routerReplies = never, never
			p.pass(15 * time.Second)
			wantReason(t, p.a, spec.ReasonRouterDown)

			holder := &spec.Snapshot{VRRPInstances: map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{
				"web": {Status: spec.VRRPInstanceState{State: spec.InstanceActive, Network: p.a.network()}},
			}}
			if got := (serving.Cluster{"a": holder}).VIP(spec.KindVRRPInstance.Named("web")).Served; got.Verdict != want {
				t.Errorf("with the routers %v: %+v, want %s", routers, got, want)
			}
		})
	}
}

func TestOneMissPutsOnlyTheClientsOfANewHolderInQuestion(t *testing.T) {
	for want, held := range map[spec.Verdict]time.Duration{spec.VerdictUnknown: 0, spec.VerdictYes: time.Minute} {
		onPair(t, func(*pair) {}, func(t *testing.T, p *pair) {
			p.a.routerReplies, p.b.routerReplies, p.a.since = never, never, time.Now().Add(-held)
			p.a.watcher.Trigger()
			p.pass(time.Second)
			wantReason(t, p.a, "")

			holder := &spec.Snapshot{VRRPInstances: map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{
				"web": {Status: spec.VRRPInstanceState{State: spec.InstanceActive, Network: p.a.network()}},
			}}
			if got := (serving.Cluster{"a": holder}).VIP(spec.KindVRRPInstance.Named("web")).Served; got.Verdict != want {
				t.Errorf("active for %s: %+v, want %s", held, got, want)
			}
		})
	}
}

func TestRouterThatRepliedToTheEarlierAgents(t *testing.T) {
	var stored []KnownRouter
	onPair(t, nil, func(_ *testing.T, p *pair) { stored = p.a.stored })

	restart := func(p *pair) { p.a.stored, p.a.routerReplies, p.b.routerReplies = stored, never, never }
	onPair(t, restart, func(t *testing.T, p *pair) {
		if !p.a.network().NoRouter || p.a.moved {
			t.Errorf("the state is %+v, and moved is %t", p.a.network(), p.a.moved)
		}
	})
}
