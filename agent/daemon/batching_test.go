package daemon

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// churn creates, renames and deletes objects faster than the agent's components follow. Each object has a number of its own,
// which stays the same when it is renamed.
type churn struct {
	*running
	random  *rand.Rand
	table   *removalCounter
	hooks   *activations
	numbers map[spec.Subject]byte
	created byte
	// announced is since when each anycast address has had its state.
	announced map[byte]time.Time
}

// removalCounter counts the removals of each IPVS service.
type removalCounter struct {
	*ipvs.Fake
	mu      sync.Mutex
	removed map[ipvs.ServiceKey]int
}

func (c *removalCounter) Apply(ctx context.Context, ops []ipvs.Op) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, op := range ops {
		if op.Action == ipvs.DeleteService {
			c.removed[op.Service]++
		}
	}
	return c.Fake.Apply(ctx, ops)
}

// activations counts the notifications of the state active, by the hook's command.
type activations struct {
	mu    sync.Mutex
	count map[string]int
}

func (a *activations) Notify(_ context.Context, _ spec.HookID, v spec.Hook, n spec.Notification) (hook.Result, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if n.Event.State != nil && n.Event.State.To == string(spec.InstanceActive) {
		a.count[v.Command[0]]++
	}
	return hook.Delivered, nil
}

func newChurn(t *testing.T, seed uint64) *churn {
	c := &churn{
		random:  rand.New(rand.NewPCG(seed, 0)),
		table:   &removalCounter{Fake: ipvs.NewFake(), removed: map[ipvs.ServiceKey]int{}},
		hooks:   &activations{count: map[string]int{}},
		numbers: map[spec.Subject]byte{}, announced: map[byte]time.Time{},
	}
	c.running = run(t, withDataplane(t, store.InMemory(), func(h *host.Host) { h.Table, h.Notifier = c.table, c.hooks }))
	c.put(t, "/v1/bgp-peers/router", `{"address":"192.0.2.254","remote_as":65000,"local_as":65001}`)
	// The anycast addresses track a service that never changes.
	c.put(t, "/v1/virtual-servers/fixed", `{"address":"198.51.100.2","port":80,"forwarding_method":"dr"}`)
	c.put(t, "/v1/virtual-servers/fixed/real-servers/10.0.0.2:80", `{}`)
	return c
}

// commit creates, renames or deletes one object. The names are few, so that they are often reused.
func (c *churn) commit(t *testing.T) {
	kinds := []*spec.KindInfo{&spec.VRRPInstanceKind.KindInfo, &spec.VirtualServerKind.KindInfo, &spec.AnycastAddressKind.KindInfo}
	kind, names := kinds[c.random.IntN(len(kinds))], []string{"a", "b", "c"}
	object, other := kind.Kind.Named(names[c.random.IntN(len(names))]), kind.Kind.Named(names[c.random.IntN(len(names))])

	_, err := c.sys.Store.Update(func(d spec.Desired) ([]spec.Change, error) {
		number := c.numbers[object]
		delete(c.numbers, object)
		switch {
		case number == 0:
			c.created++
			c.numbers[object] = c.created
			return creationOf(object, c.created), nil
		case other != object && c.numbers[other] == 0:
			c.numbers[other] = number
			return kind.Rename(d, object.Name, other.Name), nil
		}
		return deletionOf(object), nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func hookOf(number byte) string { return fmt.Sprint("/scripts/", number) }

func creationOf(object spec.Subject, number byte) []spec.Change {
	switch object.Kind {
	case spec.KindVRRPInstance:
		return []spec.Change{spectest.Instance(object.Name, number, `"notify":{"pager":{"command":["`+hookOf(number)+`"]}}`)}
	case spec.KindAnycastAddress:
		return []spec.Change{spectest.Anycast(object.Name, number, `"peers":["router"],"track_virtual_servers":["fixed"]`)}
	}
	rule := spectest.Decode[spec.Discovery](fmt.Sprintf(`"file":"/missing/%d.json","networks":["10.0.0.0/8"]`, number))
	return []spec.Change{
		{Kind: spec.KindVirtualServer, Key: object.Name, Value: spectest.Service(fmt.Sprint(`"address":"198.51.100.1","port":`, number))},
		{Kind: spec.KindRealServerGroup, Key: object.Name, Value: spec.Owned{Discovery: &rule}},
		{Kind: spec.KindRealServer, Key: object.Name + "/10.0.0.1:80", Value: spectest.Decode[spec.RealServer](`"weight":1`)},
	}
}

func deletionOf(object spec.Subject) []spec.Change {
	changes := []spec.Change{{Kind: object.Kind, Key: object.Name}, {Kind: spec.KindOwnership, Key: spec.OwnershipKey(object.Kind, object.Name)}}
	if object.Kind == spec.KindVirtualServer {
		changes = append(changes,
			spec.Change{Kind: spec.KindRealServerGroup, Key: object.Name}, spec.Change{Kind: spec.KindRealServer, Key: object.Name + "/10.0.0.1:80"})
	}
	return changes
}

// interleave lets some consumers see the commits so far, or none.
func (c *churn) interleave(t *testing.T) {
	switch c.random.IntN(10) {
	case 0:
		synctest.Wait()
	case 1:
		c.applier.Flush(t.Context())
	case 2: // a request for an instance applies only instances, and a health check then wakes the balancer
		_ = c.applier.Await(t.Context(), spec.KindVRRPInstance, "a")
		c.sys.Balancer.Trigger("a")
		synctest.Wait()
	}
}

// check verifies that the components have exactly the stored objects, and have restarted none of them.
func (c *churn) check(t *testing.T) {
	t.Helper()
	status, services := c.reporter.Status(t.Context()), 0
	delete(status.VirtualServers, "fixed")
	for object, number := range c.numbers {
		switch object.Kind {
		case spec.KindVRRPInstance:
			c.checkInstance(t, object, number, status.VRRPInstances[object.Name])
		case spec.KindVirtualServer:
			services++
			c.checkService(t, object, number, status.VirtualServers[object.Name])
		case spec.KindAnycastAddress:
			is := status.AnycastAddresses[object.Name]
			if since, known := c.announced[number]; is.State != spec.AnycastAdvertised || known && !since.Equal(is.Since) {
				t.Errorf("%s is %s (%s) since %s, and was advertised since %s", object, is.State, is.Reason, is.Since, since)
			}
			c.announced[number] = is.Since
		}
	}

	if n := len(status.VRRPInstances) + len(status.VirtualServers) + len(status.AnycastAddresses); n != len(c.numbers) {
		t.Errorf("the status has %d objects, want %d", n, len(c.numbers))
	}
	table, _, _ := c.table.Read(t.Context())
	if checks := c.sys.Checker.Metrics().Series; len(table) != services+1 || checks > services {
		t.Errorf("%d IPVS services and %d checks for %d virtual servers", len(table), checks, services)
	}
	if diff := cmp.Diff(namesOf(c.numbers), namesOf(c.objectsInEvents())); diff != "" {
		t.Errorf("objects according to the events (-want +got):\n%s", diff)
	}
}

func (c *churn) checkInstance(t *testing.T, object spec.Subject, number byte, is spec.VRRPInstanceStatus) {
	t.Helper()
	c.hooks.mu.Lock()
	defer c.hooks.mu.Unlock()
	if notified := c.hooks.count[hookOf(number)]; is.State != spec.InstanceActive || notified != 1 {
		t.Errorf("%s is %s, and its hook was notified of %d takeovers, want active and 1", object, is.State, notified)
	}
}

func (c *churn) checkService(t *testing.T, object spec.Subject, number byte, is spec.VirtualServerStatus) {
	t.Helper()
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	v := c.sys.Store.Desired().VirtualServers[object.Name]
	removed := c.table.removed[ipvs.AddressKey(ipvs.TCP, netip.AddrPortFrom(v.Address, uint16(v.Port)))]
	if is.State != spec.ServiceUp || removed > 0 {
		t.Errorf("%s is %s, and was removed from the table %d times", object, is.State, removed)
	}
	want := fmt.Sprintf("/missing/%d.json", number)
	if state, _ := c.sys.Discovery.Status(object.Name); state == nil || !strings.Contains(state.Source, want) {
		t.Errorf("the discovery of %s is %+v, want %s", object, state, want)
	}
}

// objectsInEvents returns the objects that exist according to the event log.
func (c *churn) objectsInEvents() map[spec.Subject]byte {
	objects := map[spec.Subject]byte{}
	events, _ := c.sys.Events.Snapshot()
	for _, e := range events {
		churned := e.Kind == spec.KindVRRPInstance || e.Kind == spec.KindVirtualServer || e.Kind == spec.KindAnycastAddress
		switch {
		case e.Type != spec.EventSpecChanged || !churned || e.Name == "fixed":
		case e.Spec.ETag == "":
			delete(objects, e.Kind.Named(e.Name))
		default:
			objects[e.Kind.Named(e.Name)] = 0
		}
	}
	return objects
}

func namesOf(objects map[spec.Subject]byte) (names []string) {
	for object := range objects {
		names = append(names, fmt.Sprint(object.Kind, " ", object.Name))
	}
	slices.Sort(names)
	return names
}

func TestComponentsFollowAnyBatchingOfCommits(t *testing.T) {
	t.Parallel()
	for _, seed := range []uint64{0, 1, 2, 15, 69, 78} {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newChurn(t, seed)
				for round := 0; round < 12 && !t.Failed(); round++ {
					for range 12 {
						c.commit(t)
						c.interleave(t)
					}
					time.Sleep(15 * time.Second)
					synctest.Wait()
					c.check(t)
				}
			})
		})
	}
}
