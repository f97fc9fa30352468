package vrrp

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newTwin runs an engine on a simulated host until the test ends.
func newTwin(t *testing.T) (*Engine, *link.Memory) {
	t.Helper()
	machine, err := link.NewMemory(&link.MemoryLedger{})
	if err != nil {
		t.Fatal(err)
	}
	e := NewEngine(Standalone(machine, NewMemoryNetwork()))
	started := e.PrepareTakeOver()
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- e.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	<-started
	finish, err := e.TakeOver(Handover{})
	if err != nil {
		t.Fatal(err)
	}
	finish()
	return e, machine
}

// view holds the inputs of an engine's virtual routers, and its resources on the host.
type view struct {
	Routers          map[string]routerView
	Ports, Addresses []string
	TrackResults     int
	Machine          []string
	Complains        string
}

type routerView struct {
	Parameters          election.Parameters
	Fault, Hold, Group  string
	GroupSize           int
	Addresses           []string
	HasPort, HasVirtual bool
}

func viewOf(e *Engine, machine *link.Memory, err error) view {
	e.mu.Lock()
	defer e.mu.Unlock()
	// Omit virtual interfaces, which change asynchronously.
	machines := slices.DeleteFunc(strings.Split(machine.String(), "\n"), func(line string) bool { return strings.HasPrefix(line, "vr") })
	all := view{Routers: map[string]routerView{}, TrackResults: len(e.savedTrackResults), Machine: machines, Complains: fmt.Sprint(err)}
	for name, inst := range e.instances {
		in := inst.current
		r := routerView{Parameters: in.params, Fault: in.fault, Hold: in.hold, Group: in.group, GroupSize: in.groupSize,
			HasPort: in.port != nil, HasVirtual: in.virtualPort != nil}
		for _, p := range in.placedVIPs {
			r.Addresses = append(r.Addresses, fmt.Sprint(p, in.interfaces[p.on()].fault))
		}
		all.Routers[name] = r
	}
	for on := range e.ports {
		all.Ports = append(all.Ports, fmt.Sprint(on))
	}
	for on := range e.monitoredInterfaces {
		all.Addresses = append(all.Addresses, fmt.Sprint(on))
	}
	slices.Sort(all.Ports)
	slices.Sort(all.Addresses)
	return all
}

// anyInstance returns a random instance that often has something in common with others.
func anyInstance(r *rand.Rand) spec.VRRPInstance {
	v := spec.DefaultVRRPInstance()
	v.Interface, v.VirtualRouterID, v.Priority = fmt.Sprintf("eth%d", r.IntN(3)), 1+r.IntN(4), 100+r.IntN(3)
	v.AdvertisementInterval = spec.Duration(40 * time.Second) // nothing becomes active meanwhile
	v.SyncGroup = []string{"", "", "inside", "outside"}[r.IntN(4)]
	v.VirtualMAC = r.IntN(4) == 0
	v.AcceptMode = new(r.IntN(6) > 0)
	// 127.0.0.1 belongs to the host.
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix([]string{"127.0.0.1/8", "192.0.2.1/24", "192.0.2.2/24", "192.0.2.3/32"}[r.IntN(4)])}
	if r.IntN(3) == 0 {
		v.TrackScripts = map[string]spec.Track{fmt.Sprintf("s%d", r.IntN(2)): {Weight: r.IntN(2) * 10}}
	}
	if r.IntN(4) == 0 {
		v.AddressOptions = map[netip.Prefix]spec.AddressOptions{v.VirtualAddresses[0]: {Interface: fmt.Sprintf("eth%d", r.IntN(4))}}
	}
	return v
}

// An incremental Set gives the virtual routers the same inputs as a full one.
func TestSet_IncrementalMatchesFull(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewPCG(seed, 21))
			one, ofOne := newTwin(t)
			all, ofAll := newTwin(t)
			next := map[string]spec.VRRPInstance{}
			for step := range 80 {
				next = maps.Clone(next)
				name := fmt.Sprintf("vi%d", r.IntN(8))
				changed := []string{name}
				is, exists := next[name]
				switch kind := r.IntN(6); {
				case kind == 0 && exists:
					delete(next, name)
				case kind == 1 && exists:
					other := fmt.Sprintf("other%d", step)
					delete(next, name)
					next[other], changed = is, append(changed, other)
				default:
					next[name] = anyInstance(r)
				}
				if r.IntN(8) == 0 {
					iface, words := fmt.Sprintf("eth%d", r.IntN(3)), []string{"", "it is down"}[r.IntN(2)]
					for _, m := range []*link.Memory{ofOne, ofAll} {
						m.SetFailure(iface, words)
					}
					one.update()
				}
				err := one.Set(next, changed...)
				want := viewOf(all, ofAll, spec.Concerning(all.Set(next), spec.KindVRRPInstance, changed[len(changed)-1]))
				got := viewOf(one, ofOne, spec.Concerning(err, spec.KindVRRPInstance, changed[len(changed)-1]))
				if diff := cmp.Diff(want, got, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
					t.Fatalf("step %d, %s (-all +changed):\n%s", step, changed, diff)
				}
			}
		})
	}
}
