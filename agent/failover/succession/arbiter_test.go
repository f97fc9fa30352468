package succession

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const maxDelay = 3 * time.Millisecond

// cluster has directors with one instance each, and no VRRP timers, so only a verdict makes one active. Director a was active
// last. Requests, responses and takeovers each take a random time.
type cluster struct {
	arbiters map[string]*Arbiter

	mu     sync.Mutex
	random *rand.Rand
	states map[string]*spec.ElectionState
	// failures are the errors of reads. With context.DeadlineExceeded, the read hangs first.
	failures     map[string]error
	verdicts     map[string]verdict
	requests     int
	unicastPeers int
}

func sourceOf(name string) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, name[0]}) }

func startCluster(t *testing.T, seed uint64, priorities ...uint8) *cluster {
	t.Helper()

	c := &cluster{
		arbiters: map[string]*Arbiter{},
		random:   rand.New(rand.NewPCG(seed, 0)),
		states:   map[string]*spec.ElectionState{},
		failures: map[string]error{},
		verdicts: map[string]verdict{},
	}

	all := spec.Partners{}
	for i, priority := range priorities {
		name := string(rune('a' + i))
		all[name] = name
		c.states[name] = &spec.ElectionState{State: spec.InstanceFault, Priority: priority, Source: sourceOf(name), LastActive: sourceOf("a")}
	}

	for name := range all {
		partners := maps.Clone(all)
		delete(partners, name)

		arbiter := New(Config{
			Own:          func(context.Context) (spec.Election, error) { return c.election(name), nil },
			Partners:     func() spec.Partners { return partners },
			UnicastPeers: c.countPeers,
			Read:         c.read,
			Succeed:      c.applying(t.Context(), name, succeed),
			GiveWay:      c.applying(t.Context(), name, giveWay),
			DoubtSilence: c.applying(t.Context(), name, doubtSilence),
		})
		c.arbiters[name] = arbiter
		go func() { _ = arbiter.Run(t.Context()) }()
	}

	time.Sleep(time.Second)
	return c
}

func (c *cluster) locked(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f()
}

func (c *cluster) delay(ctx context.Context) {
	var d time.Duration
	c.locked(func() { d = time.Duration(c.random.Int64N(int64(maxDelay))) })
	goroutine.Sleep(ctx, d)
}

func (c *cluster) election(name string) (e spec.Election) {
	c.locked(func() { e.Instances = map[string]spec.ElectionState{"web": *c.states[name]} })
	return e
}

func (c *cluster) countPeers(string) (n int) {
	c.locked(func() { n = c.unicastPeers })
	return n
}

func (c *cluster) read(ctx context.Context, name string) (_ spec.Election, err error) {
	c.locked(func() {
		c.requests++
		err = c.failures[name]
	})
	if errors.Is(err, context.DeadlineExceeded) {
		<-ctx.Done()
	}

	c.delay(ctx)
	defer c.delay(ctx)
	return c.election(name), err
}

func (c *cluster) applying(ctx context.Context, name string, v verdict) func(map[string]spec.ElectionClaim) {
	return func(map[string]spec.ElectionClaim) {
		c.delay(ctx)
		c.locked(func() {
			c.verdicts[name] = v

			s := c.states[name]
			s.Claim, s.GaveWay = spec.ElectionClaim{}, v == giveWay
			if v == succeed {
				s.State = spec.InstanceActive
			}
		})
	}
}

// claim has directors notice a vacancy at slightly different times, and returns the verdicts of the next 100 ms.
func (c *cluster) claim(ctx context.Context, cause spec.VacancyCause, names ...string) (verdicts map[string]verdict) {
	for _, name := range names {
		s := c.states[name]
		c.locked(func() { s.WouldTakeOver = cause != spec.VacancyRecovered })

		go func() {
			c.delay(ctx)
			c.locked(func() {
				s.State, s.WouldTakeOver = spec.InstanceBackup, true
				s.Claim.Cause, s.Claim.Predecessor = cause, s.LastActive
			})
			c.arbiters[name].Trigger()
		}()
	}

	time.Sleep(100 * time.Millisecond)
	c.locked(func() { verdicts = maps.Clone(c.verdicts) })
	return verdicts
}

func TestExactlyOneClaimantSucceeds(t *testing.T) {
	t.Parallel()

	for seed := range uint64(600) {
		synctest.Test(t, func(t *testing.T) {
			cause := []spec.VacancyCause{spec.VacancyResigned, spec.VacancyDropped, spec.VacancyRecovered}[seed%3]
			priorities := [][]uint8{{103, 100, 101, 102}, {100, 100, 100, 100}}[seed%2]

			verdicts := startCluster(t, seed, priorities...).claim(t.Context(), cause, "b", "c", "d")
			maps.DeleteFunc(verdicts, func(_ string, v verdict) bool { return v != succeed })
			successors := slices.Collect(maps.Keys(verdicts))

			if len(successors) != 1 {
				t.Fatalf("seed %d, %s: the successors are %v", seed, cause, successors)
			}
			if cause == spec.VacancyResigned && successors[0] != "d" {
				t.Fatalf("seed %d: %s is not the best successor", seed, successors[0])
			}
		})
	}
}

func TestVerdictOfTheOnlyClaimant(t *testing.T) {
	t.Parallel()

	dead := func(name string) func(*cluster) {
		return func(c *cluster) { c.failures[name] = context.DeadlineExceeded }
	}
	stopped := func(c *cluster) { c.failures["c"] = syscall.ECONNREFUSED }

	for name, tt := range map[string]struct {
		cause   spec.VacancyCause
		prepare func(*cluster)
		want    verdict
	}{
		"exiting predecessor":     {spec.VacancyResigned, dead("a"), succeed},
		"dead predecessor":        {spec.VacancyRecovered, dead("a"), succeed},
		"dead third director":     {spec.VacancyResigned, dead("c"), leaveToTimer},
		"stopped agent, resigned": {spec.VacancyResigned, stopped, leaveToTimer},
		"stopped agent, dropped":  {spec.VacancyDropped, stopped, succeed},
		"blocked adverts":         {spec.VacancyRecovered, func(c *cluster) { c.states["a"].State = spec.InstanceActive }, doubtSilence},
		"keepalived resigns":      {spec.VacancyResigned, func(c *cluster) { c.states["b"].LastActive = sourceOf("k") }, leaveToTimer},
		"unicast to partners":     {spec.VacancyResigned, func(c *cluster) { c.unicastPeers = 2 }, succeed},
		"unicast to keepalived":   {spec.VacancyResigned, func(c *cluster) { c.unicastPeers = 3 }, leaveToTimer},
		"better, no preemption":   {spec.VacancyDropped, func(c *cluster) { c.states["c"].WouldTakeOver = true }, succeed},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, 0, 150, 100, 120)
			c.locked(func() { tt.prepare(c) })

			got, settled := c.claim(t.Context(), tt.cause, "b")["b"]
			if !settled {
				got = leaveToTimer
			}
			if got != tt.want {
				t.Errorf("%s: verdict %d, want %d", name, got, tt.want)
			}
		})
	}
}

func TestFormerlyActiveStrangerKeepsItsTurn(t *testing.T) {
	t.Parallel()

	for name, tt := range map[string]struct {
		activeRouters []string
		wantVerdict   bool
	}{
		"only partners were active":      {[]string{"c", "a"}, true},
		"keepalived was active":          {[]string{"k", "a"}, false},
		"keepalived has preempted":       {[]string{"b", "k", "a"}, false},
		"keepalived has missed its turn": {[]string{"k", "a", "b", "a"}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, 0, 150, 100, 120)
			for _, active := range tt.activeRouters {
				state := spec.InstanceBackup
				if active == "b" {
					state = spec.InstanceActive
				}

				c.locked(func() { c.states["b"].State, c.states["b"].LastActive = state, sourceOf(active) })
				c.arbiters["b"].Trigger()
				time.Sleep(time.Hour)
			}

			if _, got := c.claim(t.Context(), spec.VacancyResigned, "b")["b"]; got != tt.wantVerdict {
				t.Errorf("%s: a verdict was reached: %t, want %t", name, got, tt.wantVerdict)
			}
		})
	}
}

func TestFitnessOutranksPriority(t *testing.T) {
	t.Parallel()

	for _, claims := range [][2]spec.ElectionClaim{
		{{Defers: true}, {}},
		{{ServiceFails: true}, {Defers: true}},
		{{NetworkFails: true}, {Defers: true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, 0, 150, 120, 100)
			c.locked(func() { c.states["b"].Claim, c.states["c"].Claim = claims[0], claims[1] })

			got := c.claim(t.Context(), spec.VacancyResigned, "b", "c")
			if !maps.Equal(got, map[string]verdict{"b": giveWay, "c": succeed}) {
				t.Errorf("%+v: verdicts %v", claims, got)
			}
		})
	}
}

func TestPromotedDatabaseSucceedsEvenIfItLeavesFaultLate(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 0, 150, 120, 100)
		c.locked(func() { c.states["c"].Promoted = true })

		c.claim(t.Context(), spec.VacancyResigned, "b")
		got := c.claim(t.Context(), spec.VacancyRecovered, "c")
		if !maps.Equal(got, map[string]verdict{"b": giveWay, "c": succeed}) {
			t.Errorf("verdicts %v", got)
		}
	})
}

func TestFirstMemberBreaksTheTieOfASyncGroup(t *testing.T) {
	t.Parallel()

	director := func(inside, outside string) spec.Election {
		claim := spec.ElectionClaim{Cause: spec.VacancyResigned}
		return spec.Election{Instances: map[string]spec.ElectionState{
			"inside":  {SyncGroup: "gateway", Claim: claim, Source: sourceOf(inside)},
			"outside": {SyncGroup: "gateway", Claim: claim, Source: sourceOf(outside)},
		}}
	}
	judge := func(own, other spec.Election) verdict {
		a, p := New(Config{}), partner{response: response{election: other}}
		a.updateContests(own)
		return p.judge(own, a.contests["inside"])
	}

	winner, loser := director("b", "x"), director("a", "y")
	if w, l := judge(winner, loser), judge(loser, winner); w != readAgain || l != giveWay {
		t.Errorf("the verdicts are %d and %d", w, l)
	}
}

func TestStableClusterMakesNoRequests(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		c := startCluster(t, 0, 150, 100)
		time.Sleep(time.Hour)

		c.locked(func() {
			if c.requests != 1 {
				t.Errorf("%d requests, want only the one that identifies the active router", c.requests)
			}
		})
	})
}

func TestTheBackupThatJustifiedAResignationSucceeds(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		synctest.Test(t, func(t *testing.T) {
			c := startCluster(t, seed, 150, 100, 90)
			c.locked(func() { c.states["a"].Successor = []netip.Addr{sourceOf("c")} })

			if got := c.claim(t.Context(), spec.VacancyResigned, "b", "c"); got["b"] != giveWay || c.election("c").Instances["web"].State != spec.InstanceActive {
				t.Errorf("seed %d: %v", seed, got)
			}
		})
	}
}
