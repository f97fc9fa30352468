package moves

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var endpoint = netip.MustParseAddrPort("192.0.2.100:80")

// scene is what happens to a move from director a to director b.
type scene struct {
	// probe returns the verdict at a time after the move.
	probe                                       func(time.Duration) spec.Verdict
	hooks, latency                              time.Duration
	obstacle                                    string
	hookFails, holderFails, apiDown, newClients bool
}

func always(verdict spec.Verdict) func(time.Duration) spec.Verdict { return until(time.Hour, verdict) }

func until(recovery time.Duration, verdict spec.Verdict) func(time.Duration) spec.Verdict {
	return func(now time.Duration) spec.Verdict {
		if now < recovery {
			return verdict
		}
		return spec.VerdictYes
	}
}

// pair has two directors with a sync group. Their third partner never responds.
type pair struct {
	scene
	desired   spec.Desired
	began     time.Time
	directors map[string]*Probation

	mu     sync.Mutex
	holder string
	yields []time.Duration
	reads  int
}

type ledger struct{ entries []Demotion }

func (l *ledger) Entries() ([]Demotion, error) { return l.entries, nil }

func (l *ledger) Set(entries ...Demotion) error {
	l.entries = entries
	return nil
}

func newPair(t *testing.T, s scene) *pair {
	t.Helper()
	instance := spec.VRRPInstance{SyncGroup: "all", VirtualAddresses: []netip.Prefix{netip.PrefixFrom(endpoint.Addr(), 24)}}
	p := &pair{scene: s, began: time.Now(), holder: "a"}
	p.desired.VRRPInstances = map[string]spec.VRRPInstance{"inside": instance, "web": instance}
	p.directors = map[string]*Probation{"a": New(p.config("a", "b")), "b": New(p.config("b", "a"))}

	var running sync.WaitGroup
	for _, c := range p.directors {
		running.Go(func() { _ = c.Run(t.Context()) })
	}
	t.Cleanup(running.Wait)
	return p
}

func (p *pair) config(name, other string) Config {
	return Config{
		Name:         name,
		Running:      func() spec.Desired { return p.desired },
		State:        func(string) spec.InstanceState { return p.state(name) },
		LocalService: func(string) spec.Answer { return p.localService(name) },
		HooksBusy:    func(o spec.Subject) bool { return o.Name == "web" && time.Since(p.began) < p.hooks },
		Working: func(instance string) []netip.AddrPort {
			return map[string][]netip.AddrPort{"web": {endpoint}}[instance]
		},
		Partners: func() spec.Partners { return spec.Partners{other: "", "dead": ""} },
		Election: p.election,
		Clients:  p.clients,
		Ledger:   &ledger{},
		Publish:  func(...spec.Event) {},
		Changed:  func() {},
		Log:      slog.New(slog.DiscardHandler),

		Probe: func(context.Context, []netip.AddrPort) map[netip.AddrPort]spec.Answer {
			return map[netip.AddrPort]spec.Answer{endpoint: {Verdict: p.probe(time.Since(p.began)), Detail: "evidence"}}
		},
		ReturnObstacles: func(_ context.Context, names []string) map[string]string {
			return map[string]string{names[0]: p.obstacle}
		},
		Yield: func(context.Context, string, string) error {
			p.mu.Lock()
			p.yields = append(p.yields, time.Since(p.began))
			p.mu.Unlock()

			p.move(name, other, spec.InstanceInitialize)
			return nil
		},
	}
}

// clients always has one from an earlier term.
func (p *pair) clients([]netip.AddrPort) (clientsByEndpoint, error) {
	all := []netip.AddrPort{netip.MustParseAddrPort("192.0.2.1:40000")}
	if p.newClients && time.Since(p.began) > time.Second {
		all = append(all, netip.MustParseAddrPort("192.0.2.1:40001"))
	}
	return clientsByEndpoint{endpoint: all}, nil
}

func (p *pair) localService(director string) spec.Answer {
	switch {
	case director == "a" && p.holderFails:
		return spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails}
	case director == "b" && p.hookFails:
		return spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonHookFails, Detail: "evidence"}
	}
	return spec.Answer{}
}

func (p *pair) state(director string) spec.InstanceState {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.holder == director {
		return spec.InstanceActive
	}
	return spec.InstanceBackup
}

// after waits, and returns the yields and the number of reads so far.
func (p *pair) after(wait time.Duration) (yields []time.Duration, reads int) {
	time.Sleep(wait)
	synctest.Wait()

	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.yields), p.reads
}

func (p *pair) election(ctx context.Context, partner string) (spec.Election, error) {
	p.mu.Lock()
	p.reads++
	p.mu.Unlock()

	c := p.directors[partner]
	if c == nil || p.apiDown {
		<-ctx.Done()
		return spec.Election{}, errors.New("timeout")
	}

	defer time.Sleep(p.latency)
	states := map[string]spec.ElectionState{}
	for name := range p.desired.VRRPInstances {
		vips := []spec.ElectionVIP{{Address: endpoint.Addr()}}
		states[name] = spec.ElectionState{State: p.state(partner), VIPs: vips, Baseline: c.Baseline(name), Move: c.Move(name)}
	}
	return spec.Election{Instances: states}, nil
}

// move passes the VIPs on. leaving is the next state of their former holder.
func (p *pair) move(from, to string, leaving spec.InstanceState) {
	p.mu.Lock()
	p.holder = to
	p.mu.Unlock()

	for name := range p.desired.VRRPInstances {
		e := spec.KindVRRPInstance.Named(name).Event(spec.EventStateChanged)
		e.State = &spec.StateChange{From: "backup", To: "active"}
		p.directors[to].Observe(e)
		e.State = &spec.StateChange{From: "active", To: string(leaving)}
		p.directors[from].Observe(e)
	}
}

func TestResultOfAFailover(t *testing.T) {
	t.Parallel()

	works, fails := always(spec.VerdictYes), always(spec.VerdictNo)
	doubtful := func(now time.Duration) spec.Verdict {
		return []spec.Verdict{spec.VerdictNo, spec.VerdictUnknown}[now/time.Second%2]
	}
	for name, c := range map[string]struct {
		scene
		want spec.MovePhase
	}{
		"serves":                  {scene{probe: works}, spec.MoveConfirmed},
		"starts slowly":           {scene{probe: until(2500*time.Millisecond, spec.VerdictNo)}, spec.MoveConfirmed},
		"serves after long hooks": {scene{probe: until(5*time.Minute, spec.VerdictNo), hooks: 5 * time.Minute}, spec.MoveConfirmed},
		"fails":                   {scene{probe: fails}, spec.MoveUndone},
		"fails after long hooks":  {scene{probe: fails, hooks: 5 * time.Minute}, spec.MoveUndone},
		"a required hook fails":   {scene{probe: works, hookFails: true}, spec.MoveUndone},
		"cannot return":           {scene{probe: fails, obstacle: "superseded"}, spec.MoveFailed},
		"blocked witness":         {scene{probe: always(spec.VerdictUnknown)}, spec.MoveUnconfirmed},
		"doubtful evidence":       {scene{probe: doubtful}, spec.MoveUnconfirmed},
		"other clients connect":   {scene{probe: fails, newClients: true}, spec.MoveUnconfirmed},
		"broken API":              {scene{probe: fails, apiDown: true}, spec.MoveUnconfirmed},
		"the holder was failing":  {scene{probe: fails, holderFails: true}, spec.MoveUnconfirmed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p := newPair(t, c.scene)
				departure := p.directors["a"].Depart("web", "")
				p.move("a", "b", spec.InstanceInitialize)

				got := departure.Await(t.Context())
				if got.Phase != c.want || p.directors["a"].Move("inside") != got {
					t.Errorf("got %+v, want %s for the whole group", got, c.want)
				}
				if got.Failed() && !strings.Contains(got.Detail, "evidence") {
					t.Errorf("no evidence in %q", got.Detail)
				}

				yields, reads := p.after(time.Minute)
				undone, demoted := c.want == spec.MoveUndone, p.directors["b"].FailedTakeover("web") != ""
				if (len(yields) == 1) != undone || demoted != undone {
					t.Fatalf("yields at %v, demoted: %t", yields, demoted)
				}
				if undone && (yields[0]-c.hooks).Truncate(time.Second) != failureTime {
					t.Errorf("undone after %s", yields[0])
				}
				if _, later := p.after(time.Hour); later != reads {
					t.Errorf("%d reads while no move was under way", later-reads)
				}
			})
		})
	}
}

func TestBusyDirectorsFindEachOther(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, scene{probe: always(spec.VerdictNo), latency: 2 * time.Second})
		departure := p.directors["a"].Depart("web", "")
		p.move("a", "b", spec.InstanceInitialize)

		if got := departure.Await(t.Context()); got.Phase != spec.MoveUndone {
			t.Errorf("got %+v", got)
		}
	})
}

func TestRepeatedRequestJoinsTheMove(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, scene{probe: always(spec.VerdictNo)})
		p.directors["a"].Depart("web", "")
		p.move("a", "b", spec.InstanceInitialize)

		p.after(time.Second)
		if got := p.directors["a"].Depart("web", "").Await(t.Context()); got.Phase != spec.MoveUndone {
			t.Errorf("got %+v", got)
		}
	})
}

func TestTakeoverFromAFailedHolderStays(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, scene{probe: always(spec.VerdictNo)})
		p.move("a", "b", spec.InstanceFault)
		if yields, _ := p.after(time.Minute); len(yields) > 0 {
			t.Errorf("yields at %v", yields)
		}
	})
}

func TestPreemptionIsUndoneOnceUntilARelevantWrite(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, scene{probe: always(spec.VerdictNo)})
		for range 2 {
			p.move("a", "b", spec.InstanceBackup)
			if yields, _ := p.after(time.Minute); len(yields) != 1 {
				t.Fatalf("yields at %v, want one", yields)
			}
		}

		b := p.directors["b"]
		b.Committed(p.desired, []spec.Change{{Kind: spec.KindVRRPInstance, Key: "other"}, {Kind: spec.KindVirtualServer, Key: "web"}})
		synctest.Wait()
		if restarted := New(b.config); len(restarted.Warnings()) != 2 {
			t.Errorf("after unrelated writes and a restart: %v", restarted.Warnings())
		}

		b.Committed(p.desired, []spec.Change{{Kind: spec.KindVRRPInstance, Key: "web", Value: p.desired.VRRPInstances["web"]}})
		synctest.Wait()
		if restarted := New(b.config); len(restarted.Warnings()) > 0 {
			t.Errorf("after a write of the instance: %v", restarted.Warnings())
		}
	})
}

func TestAConfirmedMoveKeepsItsCaveat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPair(t, scene{probe: always(spec.VerdictYes)})
		departure := p.directors["a"].Depart("web", "lag was not checked")
		p.move("a", "b", spec.InstanceInitialize)
		departure.Await(t.Context())

		if got := p.directors["a"].Move("web"); got.Phase != spec.MoveConfirmed || !strings.HasSuffix(got.Detail, "WARNING: lag was not checked") {
			t.Errorf("got %+v", got)
		}
	})
}
