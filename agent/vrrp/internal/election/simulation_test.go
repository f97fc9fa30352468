package election

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// elections is the number of random histories.
const elections = 10_000

// Either all routers have longestInterval, or each has its own. A backup may use the interval of a router that has
// left.
const (
	shortestInterval = 50 * ms
	longestInterval  = 200 * ms
)

// longestPreemptDelay is the greatest preempt_delay in a segment.
const longestPreemptDelay = 300 * ms

// After any disturbance each part of a divided segment has one active router; if two virtual routers share an id, each
// of them has one. It is active within the longest Active_Down_Interval, plus what preemption takes, and stays active.
// No router that preempts has a higher priority. An active router never yields to one of lower rank.
func TestElection_19_75_OneActiveRouterInEachPartOfTheNetwork(t *testing.T) {
	t.Parallel()
	testmark.Seeds(t, elections, func(t *testing.T, seed uint64) {
		if err := play(seed, nil); err != nil {
			trace := &strings.Builder{}
			_ = play(seed, trace)
			t.Errorf("seed %d: %v\n%s", seed, err, trace)
		}
	})
}

// segment is an unreliable network of routers. The seed determines everything that happens.
type segment struct {
	rand  *rand.Rand
	trace *strings.Builder // nil: no trace is wanted
	mixed bool             // the routers have different intervals
	now   time.Duration
	nodes []*node
	// shared: two virtual routers use the same id.
	shared bool
	// lists counts the changes of each virtual router's addresses.
	lists [2]int
	// flying are the adverts in transit, in the order of arrival.
	flying []flight

	loss     float64
	twice    float64 // share of duplicated adverts
	maxDelay time.Duration
	cut      [][]bool // cut[from][to]
}

type flight struct {
	at        time.Duration
	to        int
	advert    Advert
	addresses []netip.Addr
}

// node is a router, run like eventLoop runs it: first adverts, then timers.
type node struct {
	index   int
	machine *Machine
	// virtual is the virtual router that the node belongs to. list is the version of its addresses.
	virtual, list int
	// stalledUntil: the process is stopped until then.
	stalledUntil time.Duration
	inbox        []Advert
	holding      bool
	transitions  int
	wronged      error // it yielded to a router of lower rank
}

func play(seed uint64, trace *strings.Builder) error {
	s := newSegment(seed, trace)
	for range 5 + s.rand.IntN(40) {
		s.disturb()
		if err := s.run(s.now + s.upTo(2*longestInterval)); err != nil {
			return err
		}
	}
	parts := s.calm()
	// A router that receives nothing waits for Active_Down_Interval at most, which is below four intervals. Adverts
	// from before the calm may arrive after maxDelay.
	settling := 4*longestInterval + 2*s.maxDelay
	if s.mixed {
		// The last advert of a router that yields may arrive after the first one of the new active router. A backup
		// then uses the interval of the former. If that is shorter, it may become active for a moment.
		settling *= 2
	}
	// A router of lower priority may become active first, and is preempted after the delay.
	settling += longestPreemptDelay + 4*longestInterval
	if err := s.run(s.now + settling); err != nil {
		return err
	}
	if err := s.check(parts); err != nil {
		return fmt.Errorf("after the down interval: %w", err)
	}
	for _, n := range s.nodes {
		n.transitions = 0
	}
	if err := s.run(s.now + 10*longestInterval); err != nil {
		return err
	}
	for _, n := range s.nodes {
		if n.transitions > 0 {
			return fmt.Errorf("router %d changed its state in peace", n.index)
		}
	}
	if err := s.check(parts); err != nil {
		return err
	}
	return s.checkKnown(parts)
}

func newSegment(seed uint64, trace *strings.Builder) *segment {
	s := &segment{rand: rand.New(rand.NewPCG(seed, 75)), trace: trace, mixed: seed%2 == 1, shared: seed%4 > 1}
	for i := range 3 + s.rand.IntN(3) {
		n := &node{index: i, machine: NewMachine(s.parameters(i))}
		if s.shared {
			n.virtual = s.rand.IntN(len(s.lists))
		}
		s.nodes = append(s.nodes, n)
	}
	s.heal()
	for _, n := range s.nodes {
		s.step(n, Startup{})
	}
	return s
}

// parameters returns random ones. There are few priorities, so that ties are frequent.
func (s *segment) parameters(index int) Parameters {
	priorities := []uint8{1, 100, 100, 150, 254, packet.PriorityOwner}
	delays := []time.Duration{0, 0, 100 * ms, longestPreemptDelay}
	intervals := []time.Duration{shortestInterval, 100 * ms, 100 * ms, longestInterval}
	if !s.mixed {
		intervals = intervals[3:]
	}
	return Parameters{
		Primary:  netip.AddrFrom4([4]byte{192, 0, 2, byte(125 + index)}),
		Priority: priorities[s.rand.IntN(len(priorities))],
		Interval: intervals[s.rand.IntN(len(intervals))],
		// preempt_delay requires preempt
		Preempt:      s.rand.IntN(4) > 0,
		PreemptDelay: delays[s.rand.IntN(len(delays))],
		FastPreempt:  s.rand.IntN(2) > 0,
		Listening:    s.rand.IntN(4) > 0,
		Partners:     s.rand.IntN(3),
	}
}

func (s *segment) upTo(d time.Duration) time.Duration {
	return time.Duration(s.rand.Int64N(int64(d) + 1))
}

// disturb causes one random problem.
func (s *segment) disturb() {
	n := s.nodes[s.rand.IntN(len(s.nodes))]
	switch kind := s.rand.IntN(15); kind {
	case 0:
		s.loss, s.twice = s.rand.Float64(), s.rand.Float64()
		s.logf("loses %.2f, doubles %.2f", s.loss, s.twice)
	case 1:
		s.maxDelay = s.upTo(2 * longestInterval) // adverts overtake one another
		s.logf("delays up to %s", s.maxDelay)
	case 2:
		to := s.rand.IntN(len(s.nodes))
		s.cut[n.index][to] = !s.cut[n.index][to]
		s.logf("cut from %d to %d: %t", n.index, to, s.cut[n.index][to])
	case 3:
		s.divide()
	case 4:
		s.heal()
	case 5, 6:
		n.stalledUntil = s.now + s.upTo(10*longestInterval)
		s.logf("%d is stopped until %s", n.index, n.stalledUntil)
	case 7:
		s.logf("%d crashes and comes back", n.index)
		n.machine, n.inbox, n.holding = NewMachine(s.parameters(n.index)), nil, false
		s.step(n, Startup{})
	case 8:
		s.step(n, Fault{})
	case 9:
		s.step(n, []Event{Shutdown{}, GracefulShutdown{}, Failover{}, EndFailover{}}[s.rand.IntN(4)])
	case 10:
		s.step(n, Startup{})
	case 11:
		s.step(n, Configure{s.parameters(n.index)})
	case 12:
		s.changeList(n)
	case 13, 14:
		// Even wrong verdicts must not keep the routers from agreeing in the end.
		since := n.machine.Claim().Since.Std()
		s.step(n, []Event{Succeed{since}, GiveWay{since}, Doubt{since}, Relisten{}}[s.rand.IntN(4)])
	}
}

// changeList gives a router the addresses of another member of its virtual router, or a new list.
func (s *segment) changeList(n *node) {
	if !slices.ContainsFunc(
		s.nodes,
		func(o *node) bool { return o.virtual == n.virtual && o.list != s.lists[n.virtual] },
	) {
		s.lists[n.virtual]++
	}
	n.list = s.lists[n.virtual]
	s.logf("%d has list %d", n.index, n.list)
}

// addresses returns the router's virtual addresses. Each version of the list replaces one of two.
func (n *node) addresses() []netip.Addr {
	address := func(list int) netip.Addr { return netip.AddrFrom4([4]byte{198, 51, byte(n.virtual), byte(list)}) }
	return []netip.Addr{address(n.list), address(n.list + 1)}
}

// divide splits the segment, and returns the part of each router.
func (s *segment) divide() (parts []int) {
	for range s.nodes {
		parts = append(parts, s.rand.IntN(2))
	}
	s.logf("divided: %v", parts)
	s.heal()
	for i := range s.cut {
		for j := range s.cut[i] {
			s.cut[i][j] = parts[i] != parts[j]
		}
	}
	return parts
}

func (s *segment) heal() {
	s.cut = make([][]bool, len(s.nodes))
	for i := range s.cut {
		s.cut[i] = make([]bool, len(s.nodes))
	}
}

// calm clears all faults except a partition. Virtual routers count as parts.
func (s *segment) calm() (parts []int) {
	s.logf("calm")
	s.loss, s.maxDelay = 0, shortestInterval/4
	parts = s.divide()
	for i, n := range s.nodes {
		parts[i] += 2 * n.virtual
	}
	for i := range s.flying {
		s.flying[i].at = min(s.flying[i].at, s.now+s.maxDelay)
	}
	for _, n := range s.nodes {
		n.stalledUntil = s.now
		s.round(n)
		if n.machine.FailingOver() {
			s.step(n, Shutdown{})
		}
		s.step(n, EndFailover{})
		s.step(n, Startup{})
	}
	return parts
}

// run simulates the time until then.
func (s *segment) run(until time.Duration) error {
	for {
		next := until
		if len(s.flying) > 0 {
			slices.SortStableFunc(s.flying, func(a, b flight) int { return cmp.Compare(a.at, b.at) })
			next = min(next, s.flying[0].at)
		}
		for _, n := range s.nodes {
			if deadline, pending := n.machine.Deadline(); pending {
				next = min(next, max(deadline, n.stalledUntil))
			}
			if len(n.inbox) > 0 {
				next = min(next, n.stalledUntil)
			}
		}
		if next >= until {
			s.now = until
			return nil
		}
		s.now = max(s.now, next)
		s.land()
		for _, n := range s.nodes {
			if n.stalledUntil <= s.now {
				s.round(n)
			}
			if err := errors.Join(n.sound(), n.wronged); err != nil {
				return err
			}
		}
	}
}

// land delivers the adverts that have arrived.
func (s *segment) land() {
	for len(s.flying) > 0 && s.flying[0].at <= s.now {
		f := s.flying[0]
		s.flying = s.flying[1:]
		if to := s.nodes[f.to]; spec.SameVirtualRouter(f.addresses, to.addresses()) {
			to.inbox = append(to.inbox, f.advert)
		}
	}
}

// round is eventLoop.runOnce for one router.
func (s *segment) round(n *node) {
	inbox := n.inbox
	n.inbox = nil
	for _, a := range inbox {
		s.step(n, a)
	}
	if deadline, pending := n.machine.Deadline(); pending && deadline <= s.now {
		s.step(n, Timer{})
	}
}

func (s *segment) step(n *node, ev Event) {
	before, own := n.machine.State(), n.machine.Parameters()
	due, _ := n.machine.Deadline() // after that the state machine may find that it was suspended, and yields to any router
	for _, action := range n.machine.Step(s.now, ev) {
		switch action := action.(type) {
		case SendAdvert:
			s.send(n, action.Priority)
		case Acquire:
			n.holding = true
		case Release, ReleaseAfterTakeover:
			n.holding = false
		}
	}
	after := n.machine.State()
	if before != after {
		n.transitions++
	}
	if a, isAdvert := ev.(Advert); isAdvert && before == spec.InstanceActive && after == spec.InstanceBackup &&
		s.now <= due &&
		!a.outranks(own) {
		n.wronged = fmt.Errorf("router %d of %d yielded to %s of %d", n.index, own.Priority, a.Source, a.Priority)
	}
	s.logf("%d: %T %+v: %s -> %s", n.index, ev, ev, before, after)
}

func (s *segment) send(from *node, priority uint8) {
	p := from.machine.Parameters()
	for to := range s.nodes {
		if to == from.index || s.cut[from.index][to] || s.rand.Float64() < s.loss {
			continue
		}
		copies := 1
		if s.rand.Float64() < s.twice {
			copies = 2
		}
		for range copies {
			s.flying = append(s.flying, flight{s.now + s.upTo(s.maxDelay), to,
				Advert{Source: p.Primary, Priority: priority, Interval: p.Interval}, from.addresses()})
		}
	}
}

// outranks is the order of routers: by priority, then by address (RFC 9568 §6.4.3).
func (a Advert) outranks(p Parameters) bool {
	return a.Priority > p.Priority || a.Priority == p.Priority && p.Primary.Less(a.Source)
}

// sound checks that only active routers have the addresses, and those that wait for a successor.
func (n *node) sound() error {
	_, pending := n.machine.Deadline()
	state := n.machine.State()
	if n.machine.Claim().Exists() && state != spec.InstanceBackup {
		return fmt.Errorf("router %d has a claim in %s", n.index, state)
	}
	if want := state == spec.InstanceActive || state == spec.InstanceInitialize && pending; n.holding != want {
		return fmt.Errorf("router %d in %s holds the addresses: %t", n.index, state, n.holding)
	}
	return nil
}

// check looks for one active router in each part, with the highest rank.
func (s *segment) check(parts []int) error {
	for part := range 2 * len(s.lists) {
		var members []*node
		var highest uint8 // among routers that preempt
		for i, n := range s.nodes {
			if parts[i] == part {
				members = append(members, n)
				if p := n.machine.Parameters(); p.Preempt || p.Priority == packet.PriorityOwner {
					highest = max(highest, p.Priority)
				}
			}
		}
		if len(members) == 0 {
			continue
		}
		var active []*node
		for _, n := range members {
			if n.machine.State() == spec.InstanceActive {
				active = append(active, n)
			}
		}
		if len(active) != 1 {
			return fmt.Errorf("part %d has %d active routers", part, len(active))
		}
		own := active[0].machine.Parameters()
		if own.Priority < highest {
			return fmt.Errorf(
				"part %d: router %d of priority %d is active, and there is one of %d that preempts",
				part,
				active[0].index,
				own.Priority,
				highest,
			)
		}
	}
	return nil
}

// checkKnown checks that all routers know the active one.
func (s *segment) checkKnown(parts []int) error {
	for i, n := range s.nodes {
		for j, other := range s.nodes {
			own := other.machine.Parameters().Primary
			if parts[i] == parts[j] && other.machine.State() == spec.InstanceActive && n.machine.ActiveRouter() != own {
				return fmt.Errorf("router %d takes %s for the active router, not %s", i, n.machine.ActiveRouter(), own)
			}
		}
	}
	return nil
}

func (s *segment) logf(format string, args ...any) {
	if s.trace != nil {
		fmt.Fprintf(s.trace, "%12s  %s\n", s.now, fmt.Sprintf(format, args...))
	}
}
