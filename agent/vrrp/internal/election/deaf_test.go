package election

import (
	"net/netip"
	"slices"
	"testing"
	"time"
)

// deafRouter drives a Machine through time.
type deafRouter struct {
	*Machine
	t   *testing.T
	now time.Duration
}

func newDeafRouter(t *testing.T) *deafRouter {
	m := NewMachine(Parameters{Version: 3, Primary: netip.MustParseAddr("192.0.2.11"), Priority: 200, Interval: time.Second, Preempt: true})
	m.Step(0, Startup{})
	return &deafRouter{Machine: m, t: t}
}

func (r *deafRouter) setDeaf(deaf bool) []Action {
	p := r.Parameters()
	p.Deaf = deaf
	return r.Step(r.now, Configure{p})
}

// pass returns the actions of the timers, without repetitions.
func (r *deafRouter) pass(d time.Duration) (all []Action) {
	r.now += d
	for at, _ := r.Deadline(); at <= r.now; at, _ = r.Deadline() {
		all = append(all, r.Step(at, Timer{})...)
	}
	return slices.Compact(all)
}

func (r *deafRouter) expect(got []Action, want ...Action) {
	r.t.Helper()
	if !slices.Equal(got, want) {
		r.t.Fatalf("%#v, want %#v", got, want)
	}
}

func TestDeafRouterKeepsTheAddressesInSilence(t *testing.T) {
	r := newDeafRouter(t)
	r.pass(time.Minute)

	r.expect(r.setDeaf(true), SendAdvert{0})
	r.Machine = RestoreMachine(r.Snapshot())
	r.expect(r.pass(time.Hour))
	if r.Repeats() {
		t.Error("the event loop would send its adverts")
	}

	r.expect(r.setDeaf(false))
	r.expect(r.pass(1100 * time.Millisecond))
	r.expect(r.pass(time.Second), SendAdvert{200}, Announce{})
}

func TestRepairedRouterFollowsAnySuccessor(t *testing.T) {
	r := newDeafRouter(t)
	r.pass(time.Minute)
	r.setDeaf(true)
	r.setDeaf(false)

	successor := Advert{Source: netip.MustParseAddr("192.0.2.12"), Priority: 100, Interval: time.Second}
	r.expect(r.Step(r.now, successor), SendAdvert{lowestPriority}, ReleaseAfterTakeover{})
}

func TestDeafBackupDisplacesNoRouter(t *testing.T) {
	r := newDeafRouter(t)
	r.expect(r.setDeaf(true))
	r.expect(r.pass(time.Hour), SendAdvert{lowestPriority}, Acquire{}, SendAdvert{lowestPriority}, SendAdvert{0})

	r.setDeaf(false)
	r.expect(r.pass(2 * time.Second))
	r.expect(r.pass(250*time.Millisecond), SendAdvert{200}, Announce{})
}

func TestUnrelatedChangeLeavesALastResortOnSchedule(t *testing.T) {
	t.Parallel()

	down := activeDownInterval(200, second)
	for name, prepare := range map[string]func(*deafRouter){
		"announcing": func(r *deafRouter) { r.setDeaf(true); r.pass(down) },
		"muted":      func(r *deafRouter) { r.pass(down); r.setDeaf(true) },
		"recovering": func(r *deafRouter) { r.pass(down); r.setDeaf(true); r.pass(time.Minute); r.setDeaf(false) },
	} {
		r := newDeafRouter(t)
		prepare(r)
		before, _ := r.Deadline()

		actions := r.Step(r.now+ms, Configure{r.Parameters()})
		if after, _ := r.Deadline(); len(actions) > 0 || after != before {
			t.Errorf("%s: actions %v, and the deadline moves from %s to %s", name, actions, before, after)
		}
	}
}

func TestDeafRouterResignsWhenItsTimeToAnnounceIsOver(t *testing.T) {
	t.Parallel()

	r := newDeafRouter(t)
	r.setDeaf(true)
	r.expect(r.pass(activeDownInterval(200, second)+announceTime-1), SendAdvert{lowestPriority}, Acquire{}, SendAdvert{lowestPriority})
	r.expect(r.pass(1), SendAdvert{0})
}
