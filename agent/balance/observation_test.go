package balance

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// twin is one of two balancers with the same input. Only one is notified of which services changed.
type twin struct {
	*Balancer
	table  *ipvs.Fake
	ended  map[spec.ServerKey]bool
	events []spec.Event
}

func (w *twin) End(ended map[spec.ServerKey]spec.Drain) error {
	for key := range ended {
		w.ended[key] = true
	}
	return nil
}

func newTwin(checks Checks) *twin {
	w := &twin{table: ipvs.NewFake(), ended: map[spec.ServerKey]bool{}}
	c := testConfig(w.table, checks)
	c.Drains = w
	c.Publish = func(events ...spec.Event) { w.events = append(w.events, events...) }
	w.Balancer = New(c)
	return w
}

// story generates random changes to a few services.
type story struct {
	*rand.Rand
	t       *testing.T
	desired spec.Desired
}

func (s *story) service() string { return fmt.Sprintf("web%d", s.IntN(4)) }

func (s *story) server() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(20 + s.IntN(3))}), 80)
}

// change changes something in one service, and returns its name.
func (s *story) change() string {
	name := s.service()
	key := spec.ServerKey{VirtualServer: name, Address: s.server()}
	v, served := s.desired.VirtualServers[name]
	_, inTable := s.desired.RealServers.Get(key)
	d := s.desired.Clone()
	switch kind := s.IntN(10); {
	case !served, kind == 0:
		check := spec.DefaultHealthCheck()
		check.TCP = &spec.TCPCheck{}
		v = spec.VirtualServer{
			Address: netip.MustParseAddr("192.0.2.100"), Port: 80 + s.IntN(6), Protocol: spec.TCP, Scheduler: "wrr",
			ForwardingMethod: spec.NAT, Quorum: spec.Quorum{Weight: s.IntN(3)},
		}
		if s.IntN(3) > 0 {
			v.HealthCheck = &check
		}
		if s.IntN(2) == 0 {
			v.SorryServer = &spec.SorryServer{Address: netip.MustParseAddr("192.0.2.99"), Port: 80, ForwardingMethod: spec.NAT}
		}
		for other, o := range d.VirtualServers {
			if other != name && o.Port == v.Port {
				return name // a service has one owner
			}
		}
		d.VirtualServers[name] = v
	case kind == 1:
		delete(d.VirtualServers, name)
		delete(d.RealServers, name)
		delete(d.Drains, name)
	case kind == 2 && inTable:
		d.Drains.Put(key, spec.Drain{Since: time.Now()})
	case kind <= 4 && inTable:
		var err error
		if d, err = d.With(d.RemoveServer(key, spec.Duration(time.Duration(s.IntN(4))*time.Second), time.Now())...); err != nil {
			s.t.Fatal(err)
		}
	default:
		var err error
		if d, err = d.With(d.PutServer(key, spec.RealServer{Weight: s.IntN(3)})...); err != nil {
			s.t.Fatal(err)
		}
	}
	s.desired = d
	return name
}

// Incremental and full passes reach the same state.
func TestSyncServices_ReachesTheSameStateAsSync(t *testing.T) {
	t.Parallel()
	testmark.Seeds(t, 60, func(t *testing.T, seed uint64) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := &story{Rand: rand.New(rand.NewPCG(seed, 5)), t: t, desired: spec.Desired{}.Clone()}
				checks := &fakeChecks{results: map[string]spec.Health{}}
				one, all := newTwin(checks), newTwin(checks)
				for step := range 60 {
					changeBoth(s, checks, one, all)
					compareTwins(t, step, one, all)
					for key := range one.ended {
						if d, _ := s.desired.Drains.Get(key); d.Removes() {
							s.desired = s.desired.Clone()
							s.desired.Drains.Delete(key)
						}
						delete(one.ended, key)
						delete(all.ended, key)
					}
					if t.Failed() {
						return
					}
				}
			})
		})
	})
}

// changeBoth applies a random change to both balancers.
func changeBoth(s *story, checks *fakeChecks, one, all *twin) {
	ctx := s.t.Context()
	time.Sleep(time.Duration(s.IntN(3)) * 500 * time.Millisecond)
	rejected := tcp(fmt.Sprintf("192.0.2.100:%d", 80+s.IntN(6)))
	busy := ipvs.DestinationKey{Service: rejected, Address: s.server()}
	connections := ipvs.Connections{Active: uint32(s.IntN(2)), Inactive: uint32(s.IntN(2))}
	rejects := s.IntN(8) == 0
	for _, w := range []*twin{one, all} {
		w.table.SetConnections(busy, connections)
		w.table.Refuse(func(op ipvs.Op) error {
			if rejects && op.Service == rejected {
				return syscall.EINVAL
			}
			return nil
		})
	}
	if s.IntN(3) == 0 {
		checks.set(s.server().String(), []spec.Health{spec.HealthUnknown, spec.Healthy, spec.Unhealthy, spec.SuspectedUnhealthy}[s.IntN(4)])
		one.Trigger(slices.Collect(maps.Keys(s.desired.VirtualServers))...)
		all.Trigger()
	}
	changed := []string{s.change()}
	if s.IntN(3) == 0 {
		changed = append(changed, s.change())
	}
	for _, name := range changed {
		one.SetDesired(s.desired, name)
	}
	all.SetDesired(s.desired)
	got, want := one.SyncServices(ctx, changed[0]), all.Sync(ctx)
	if (got == nil) != (want == nil) {
		s.t.Errorf("the one ended with %v, the other with %v", got, want)
	}
}

func compareTwins(t *testing.T, step int, one, all *twin) {
	t.Helper()
	options := cmp.Options{
		cmp.AllowUnexported(states{}, poolState{}, serverState{}, pause{}, drainState{}), cmpopts.EquateEmpty(), cmpopts.IgnoreFields(observation{}, "at"),
		cmp.AllowUnexported(observation{}), cmpopts.IgnoreFields(observation{}, "stats", "scope", "services"),
		cmpopts.EquateComparable(netip.Addr{}, netip.AddrPort{}, ipvs.ServiceKey{}, spec.ServerKey{}, ipvs.Destination{}),
	}
	if diff := cmp.Diff(all.observed, one.observed, options); diff != "" {
		t.Errorf("step %d, observation (-altogether +by service):\n%s", step, diff)
	}
	if diff := cmp.Diff(all.lastApplied, one.lastApplied, options); diff != "" {
		t.Errorf("step %d, what was last wanted (-altogether +by service):\n%s", step, diff)
	}
	if diff := cmp.Diff(all.ended, one.ended, options); diff != "" {
		t.Errorf("step %d, drains that ended (-altogether +by service):\n%s", step, diff)
	}
	if diff := cmp.Diff(all.events, one.events, options, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
		t.Errorf("step %d, events (-altogether +by service):\n%s", step, diff)
	}
}

// There may be 100,000 real servers, so the actual and desired tables share memory while they are equal.
func TestEqualTablesShareMemory(t *testing.T) {
	t.Parallel()
	b := newTwin(nil).Balancer
	d := spec.Desired{}.Clone()
	d.VirtualServers["web"] = spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 80,
		Protocol: spec.TCP, Scheduler: "rr", ForwardingMethod: spec.NAT}
	address := netip.MustParseAddrPort("192.0.2.21:80")
	d.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: address}, spec.DefaultRealServer())
	b.SetDesired(d)
	if err := b.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	for key, service := range b.observed.table {
		wanted := b.observed.desired[key].Destinations
		if len(wanted) != 1 || reflect.ValueOf(service.Destinations).Pointer() != reflect.ValueOf(wanted).Pointer() {
			t.Errorf("the table has %v, and %v is desired, which is another copy", service.Destinations, wanted)
		}
	}
}
