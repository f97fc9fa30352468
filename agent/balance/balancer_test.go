package balance

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director is a running Balancer with in-memory dependencies.
type director struct {
	*Balancer
	t                 *testing.T
	table             *ipvs.Fake
	checks            *fakeChecks
	ledger, adoptions *ledger
	log               *bytes.Buffer
	events            *event.Log
	stop              func()

	mu    sync.Mutex
	ended []string // the servers whose drains have ended
}

// onDirector runs a test with a director in a synctest bubble.
func onDirector(t *testing.T, policy drift.Policy, test func(*testing.T, *director)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &director{table: ipvs.NewFake(), checks: &fakeChecks{results: map[string]spec.Health{}}, ledger: &ledger{}, adoptions: &ledger{}}
		d.start(t, policy)
		defer func() { d.stop() }()
		test(t, d)
	})
}

// start starts a balancer on the director's table.
func (d *director) start(t *testing.T, policy drift.Policy) {
	d.t, d.log, d.events = t, &bytes.Buffer{}, event.New(event.Capacity, 0)
	c := Standalone(d.table, d.checks, d.ledger, slog.New(slog.NewTextHandler(d.log, nil)))
	c.Weights, c.Full = d.checks.weight, d.checks.isFull
	c.Refuted, c.Verdicts = d.checks.isRefuted, d.checks.verdictsOf
	c.Drains, c.Adoptions = d, d.adoptions
	c.DriftPolicy, c.Publish = policy, d.events.Publish
	balancer := New(c)
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- balancer.Run(ctx) }()
	d.Balancer = balancer
	d.stop = func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run ended with %v", err)
		}
	}
}

// restart simulates an agent that is killed and restarted.
func (d *director) restart(policy drift.Policy) {
	d.stop()
	d.start(d.t, policy)
}

// wants checks the table once everything has settled.
func (d *director) wants(lines ...string) {
	d.t.Helper()
	synctest.Wait()
	got := slices.Collect(strings.Lines(d.table.String()))
	for i := range got {
		got[i] = strings.TrimSpace(got[i])
	}
	if diff := cmp.Diff(lines, got); diff != "" {
		d.t.Errorf("table (-want +got):\n%s", diff)
	}
}

// writes checks how many writes a step takes.
func (d *director) writes(want int, step func()) {
	d.t.Helper()
	synctest.Wait()
	before := d.table.Writes()
	step()
	synctest.Wait()
	if got := d.table.Writes() - before; got != want {
		d.t.Errorf("%d writes, want %d", got, want)
	}
}

func (d *director) sync() {
	d.t.Helper()
	if err := d.Sync(d.t.Context()); err != nil {
		d.t.Error(err)
	}
}

// drift returns the drift in status as field=actual, want want.
func (d *director) drift() []string {
	_, _, drift := d.Status(d.t.Context())
	lines := make([]string, len(drift))
	for i, v := range drift {
		lines[i] = strings.TrimSpace(fmt.Sprintf("%s %s %s=%s, want %s", v.Name, v.Server, v.Field, v.Actual, v.Want))
	}
	return lines
}

// operator changes a weight externally, between two passes.
func (d *director) operator(service, server string, weight uint32) {
	synctest.Wait()
	d.table.Edit(func(t ipvs.Table) {
		key, address := tcp(service), netip.MustParseAddrPort(server)
		destination := t[key].Destinations[address]
		destination.Weight = weight
		t[key].Destinations[address] = destination
	})
}

func tcp(address string) ipvs.ServiceKey {
	return ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort(address))
}

// fakeChecks are Checks by server address.
type fakeChecks struct {
	mu      sync.Mutex
	results map[string]spec.Health
	// weights are those that check scripts give.
	weights map[string]int
	// full are the servers without a free connection slot.
	full []string
	// refuted and verdicts are the evidence for recommended services.
	refuted  map[string]bool
	verdicts map[netip.AddrPort]Verdict
}

func (c *fakeChecks) weight(key spec.ServerKey) (int, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	weight, ok := c.weights[key.Address.String()]
	return weight, ok
}

// weigh has a check script give a server a weight.
func (c *fakeChecks) weigh(server string, weight int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.weights == nil {
		c.weights = map[string]int{}
	}
	c.weights[server] = weight
}

func (c *fakeChecks) Server(key spec.ServerKey) (spec.Health, string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	health := c.results[key.Address.String()]
	return health, map[spec.Health]string{spec.Unhealthy: "connection refused"}[health]
}

func (c *fakeChecks) set(server string, results spec.Health) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.results[server] = results
}

// ledger is a Ledger that keeps its entries in their stored form.
type ledger struct {
	mu     sync.Mutex
	disk   []string
	broken error
	full   bool // nothing can be written
}

// setFull makes the disk full, or gives it room again.
func (l *ledger) setFull(full bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.full = full
}

func (l *ledger) Entries() ([]ipvs.ServiceKey, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	keys := make([]ipvs.ServiceKey, len(l.disk))
	for i, line := range l.disk {
		if err := json.Unmarshal([]byte(line), &keys[i]); err != nil {
			return nil, err
		}
	}
	return keys, l.broken
}

func (l *ledger) Record(keys ...ipvs.ServiceKey) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.full {
		return syscall.ENOSPC
	}
	for _, key := range keys {
		line, err := json.Marshal(key)
		if err != nil {
			return err
		}
		l.disk = append(l.disk, string(line))
	}
	return l.broken
}

func (l *ledger) Forget(keys ...ipvs.ServiceKey) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.full {
		return syscall.ENOSPC
	}
	for _, key := range keys {
		l.disk = slices.DeleteFunc(l.disk, func(line string) bool { return line == `"`+key.String()+`"` })
	}
	return l.broken
}

const (
	a = "192.0.2.21:80"
	b = "192.0.2.22:80"
)

// weights lists real servers by address and port.
type weights map[string]int

// web is a service that has health checks.
func web(servers weights) spec.Desired {
	check := spec.DefaultHealthCheck()
	check.TCP = &spec.TCPCheck{}
	return desired(spec.VirtualServer{
		Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP, Scheduler: "wrr",
		ForwardingMethod: spec.DirectRouting, HealthCheck: &check,
	}, servers)
}

// plain is the same without health checks.
func plain(servers weights) spec.Desired {
	return with(web(servers), func(v *spec.VirtualServer) { v.HealthCheck = nil })
}

func desired(v spec.VirtualServer, servers weights) spec.Desired {
	d := spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{"web": v},
		RealServers:    spec.Servers[spec.RealServer]{},
	}
	for address, weight := range servers {
		d.RealServers.Put(server(address), spec.RealServer{Weight: weight})
	}
	return d
}

func server(address string) spec.ServerKey {
	return spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(address)}
}

// with returns d with its service changed.
func with(d spec.Desired, change func(*spec.VirtualServer)) spec.Desired {
	d = d.Clone()
	v := d.VirtualServers["web"]
	change(&v)
	d.VirtualServers["web"] = v
	return d
}

func TestServer_JoinsAfterItsFirstPassedCheckAndIsQuiescedWhenItFails(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.Set(web(weights{a: 3, b: 1}))
		d.wants("-A -t 192.0.2.100:80 -s wrr")
		for _, step := range []struct {
			results spec.Health
			want    []string
		}{
			{spec.Unhealthy, []string{"-A -t 192.0.2.100:80 -s wrr"}}, // never healthy, so it is not added
			{spec.Healthy, []string{"-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 3"}},
			{spec.Unhealthy, []string{"-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0"}},
			{spec.Healthy, []string{"-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 3"}},
		} {
			d.checks.set(a, step.results)
			d.Trigger()
			d.wants(step.want...)
		}
	})
}

func TestSync_SameStateAgainWritesNothing(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.writes(0, func() {
			for range 3 {
				d.Set(plain(weights{a: 1, b: 1}))
				d.sync()
				d.Trigger()
			}
			time.Sleep(10 * drift.DefaultResyncInterval)
		})
		if got := d.Metrics(); got.Writes != 3 || got.Failures != 0 {
			t.Errorf("metrics are %+v, want 3 writes", got)
		}
	})
}

func TestSync_OneChangeIsOneWrite(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.writes(1, func() { d.Set(plain(weights{a: 1, b: 5})) })
		d.writes(1, func() { d.Set(plain(weights{b: 5})) })
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 5")
	})
}

// A restart loses nothing and writes nothing.
func TestRestart_WritesNothing(t *testing.T) {
	for name, test := range map[string]struct {
		desired spec.Desired
		verdict spec.Health // of server b; a is up
	}{
		"up":                          {web(weights{a: 1, b: 2}), spec.Healthy},
		"one is down":                 {web(weights{a: 1, b: 2}), spec.Unhealthy},
		"one is at rest":              {web(weights{a: 1, b: 0}), spec.Healthy},
		"one is at rest and down":     {web(weights{a: 1, b: 0}), spec.Unhealthy},
		"one never was up":            {web(weights{a: 1, b: 2}), spec.HealthUnknown},
		"one is down and taken out":   {with(web(weights{a: 1, b: 2}), func(v *spec.VirtualServer) { v.Scheduler = "sh" }), spec.Unhealthy},
		"one at rest, down takes out": {with(web(weights{a: 1, b: 0}), func(v *spec.VirtualServer) { v.Scheduler = "sh" }), spec.Healthy},
		"no checks":                   {plain(weights{a: 1, b: 2}), spec.HealthUnknown},
		"quorum is lost":              {with(web(weights{a: 1, b: 2}), sorry(spec.Quorum{Weight: 3})), spec.Unhealthy},
		"between the thresholds":      {with(web(weights{a: 2, b: 2}), sorry(spec.Quorum{Weight: 3, Hysteresis: 1})), spec.Unhealthy},
	} {
		t.Run(name, func(t *testing.T) {
			onDirector(t, drift.Repair, func(t *testing.T, d *director) {
				d.checks.set(a, spec.Healthy)
				if test.verdict != spec.HealthUnknown {
					d.checks.set(b, spec.Healthy)
				}
				d.Set(test.desired)
				d.sync()
				d.checks.set(b, test.verdict)
				d.sync()
				before := d.table.String()

				d.writes(0, func() {
					d.checks.set(a, spec.HealthUnknown)
					d.checks.set(b, spec.HealthUnknown)
					d.restart(drift.Repair)
					time.Sleep(time.Minute) // before it has a desired state
					d.Set(test.desired)
					d.sync()
					time.Sleep(time.Minute)
					d.checks.set(a, spec.Healthy)
					d.checks.set(b, test.verdict)
					d.Trigger()
				})
				if diff := cmp.Diff(before, d.table.String()); diff != "" {
					t.Errorf("table (-before +after):\n%s", diff)
				}
			})
		})
	}
}

func TestServer_KeepsItsHealthUntilANewCheckHasEnded(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.Set(web(weights{a: 1}))
		d.sync()
		d.writes(0, func() {
			d.checks.set(a, spec.HealthUnknown)
			d.Trigger()
		})
	})
}

func TestForeignServices_AreNeverTouched(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.table.Edit(func(table ipvs.Table) {
			table[tcp("192.0.2.200:80")] = ipvs.Service{Options: ipvs.Options{Scheduler: "lc"}, Destinations: map[netip.AddrPort]ipvs.Destination{}}
			table[ipvs.MarkKey(5, ipvs.IPv6)] = ipvs.Service{Options: ipvs.Options{Scheduler: "lc"}}
		})
		d.Set(plain(weights{a: 1}))
		d.sync()
		d.Set(spec.Desired{})
		d.sync()
		if err := d.Release(t.Context()); err != nil {
			t.Error(err)
		}
		d.wants("-A -f 5 -6 -s lc", "-A -t 192.0.2.200:80 -s lc")
		if drift := d.drift(); len(drift) != 0 {
			t.Errorf("drift is %q, want none", drift)
		}
		time.Sleep(2 * maxAge)
		_, status, _ := d.Status(t.Context())
		if diff := cmp.Diff([]string{"fwmark/5/ipv6", "tcp/192.0.2.200:80"}, status.ForeignServices); diff != "" {
			t.Errorf("foreign services in status (-want +got):\n%s", diff)
		}
	})
}

func TestAdoptedService_IsEditedInPlace(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.table.Edit(func(table ipvs.Table) {
			table[tcp("192.0.2.100:80")] = ipvs.Service{
				Options: ipvs.Options{Scheduler: "lc", Persistence: ipvs.Persistence{Timeout: 60, PrefixLength: 32}},
				Destinations: map[netip.AddrPort]ipvs.Destination{
					netip.MustParseAddrPort(a):               {Forwarding: ipvs.DirectRouting, Weight: 1},
					netip.MustParseAddrPort("192.0.2.99:80"): {Forwarding: ipvs.NAT, Weight: 1},
				},
			}
		})
		var seen []string
		d.table.Refuse(func(op ipvs.Op) error { seen = append(seen, op.String()); return nil })
		d.Set(web(weights{a: 1, b: 1})) // no verdict yet: a stays in
		d.sync()
		want := []string{"ipvsadm -E -t 192.0.2.100:80 -s wrr", "ipvsadm -d -t 192.0.2.100:80 -r 192.0.2.99:80"}
		if diff := cmp.Diff(want, seen); diff != "" {
			t.Errorf("operations (-want +got):\n%s", diff)
		}
	})
}

// An externally created service keeps working while Terraform creates the virtual server and then its real servers.
func TestAdoptedService_KeepsItsServersUntilTheyAreConfigured(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				d.Set(spec.Desired{})
				d.sync() // an agent that has run for a while
				five := ipvs.Destination{Forwarding: ipvs.DirectRouting, Weight: 5}
				d.table.Edit(func(table ipvs.Table) {
					table[tcp("192.0.2.100:80")] = ipvs.Service{
						Options:      ipvs.Options{Scheduler: "lc"},
						Destinations: map[netip.AddrPort]ipvs.Destination{netip.MustParseAddrPort(a): five, netip.MustParseAddrPort("192.0.2.99:80"): five},
					}
				})
				adopt := func(d spec.Desired) spec.Desired {
					return with(d, func(v *spec.VirtualServer) {
						v.DrainTimeout, v.SorryServer = spec.DefaultDrainTimeout, &spec.SorryServer{Address: netip.MustParseAddr("192.0.2.98"), Port: 80}
					})
				}
				const service, kept = "-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.99:80 -g -w 5"
				d.Set(adopt(web(weights{})))
				d.syncServices("web")
				d.wants(service, "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 5", kept)
				time.Sleep(10 * time.Second)
				d.Set(adopt(web(weights{a: 1, b: 1})))
				d.syncServices("web")
				d.wants(service, first1, kept) // b is not in before it passes
				if drift := d.drift(); len(drift) != 0 {
					t.Errorf("drift is %q, want none", drift)
				}
				d.checks.set(a, spec.Healthy)
				time.Sleep(spec.DefaultDrainTimeout.Std() + drift.DefaultResyncInterval)
				d.wants(service, first1)

				d.Set(spec.Desired{}) // again, but deleted during the adoption
				d.sync()
				for range 2 {
					d.table.Edit(func(table ipvs.Table) {
						table[tcp("192.0.2.100:80")] = ipvs.Service{
							Options: ipvs.Options{Scheduler: "lc"}, Destinations: map[netip.AddrPort]ipvs.Destination{netip.MustParseAddrPort(a): five},
						}
					})
					d.Set(adopt(web(weights{})))
					d.sync()
					d.wants(service, "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 5")
					d.Set(spec.Desired{})
					d.sync()
					d.wants()
					time.Sleep(time.Hour)
				}
			})
		})
	}
}

func TestAdoptedService_KeepsItsServersUntilItHasOneOfItsOwn(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		const service, kept = "-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.99:80 -g -w 5"
		adopt := func(servers weights) {
			d.Set(with(plain(servers), func(v *spec.VirtualServer) { v.DrainTimeout = spec.DefaultDrainTimeout }))
			d.sync()
		}
		d.table.Edit(func(table ipvs.Table) {
			table[tcp("192.0.2.100:80")] = ipvs.Service{Options: ipvs.Options{Scheduler: "wrr"}, Destinations: map[netip.AddrPort]ipvs.Destination{
				netip.MustParseAddrPort("192.0.2.99:80"): {Forwarding: ipvs.DirectRouting, Weight: 5},
			}}
		})

		adopt(weights{})
		time.Sleep(time.Hour)
		d.wants(service, kept)

		d.restart(drift.Repair)
		adopt(weights{})
		time.Sleep(time.Hour)
		d.wants(service, kept)

		adopt(weights{a: 0})
		time.Sleep(time.Hour)
		d.wants(service, "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", kept)

		adopt(weights{a: 1})
		time.Sleep(spec.DefaultDrainTimeout.Std() - time.Second)
		d.sync()
		d.wants(service, first1, kept)

		time.Sleep(2 * time.Second)
		d.sync()
		d.wants(service, first1)
		if left, err := d.adoptions.Entries(); len(left) > 0 || err != nil {
			t.Errorf("the adoptions are %v, %v", left, err)
		}
	})
}

func TestService_ThatMovesIsAddedBeforeTheOldOneIsRemoved(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1}))
		d.sync()
		var seen []string
		d.table.Refuse(func(op ipvs.Op) error { seen = append(seen, op.String()); return nil })
		d.Set(with(plain(weights{a: 1}), func(v *spec.VirtualServer) { v.Protocol = spec.UDP }))
		d.sync()
		want := []string{
			"ipvsadm -A -u 192.0.2.100:80 -s wrr", "ipvsadm -a -u 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1",
			"ipvsadm -D -t 192.0.2.100:80",
		}
		if diff := cmp.Diff(want, seen); diff != "" {
			t.Errorf("operations (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff([]string{`"udp/192.0.2.100:80"`}, d.ledger.disk); diff != "" {
			t.Errorf("ledger (-want +got):\n%s", diff)
		}
	})
}

func TestLedger_HasAServiceBeforeTheKernel(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.table.Refuse(func(ipvs.Op) error {
			if diff := cmp.Diff([]string{`"tcp/192.0.2.100:80"`}, d.ledger.disk); diff != "" {
				t.Errorf("ledger at the first write (-want +got):\n%s", diff)
			}
			return nil
		})
		d.Set(plain(weights{a: 1}))
		d.sync()
	})
}

func TestLedger_ServiceThatCannotBeRecordedIsNotAdded(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.ledger.broken = syscall.ENOSPC
		d.Set(plain(weights{a: 1}))
		if err := d.Sync(t.Context()); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("error is %v, want %v", err, syscall.ENOSPC)
		}
		d.wants()
	})
}

// The service was created by an earlier process, and deleted while the agent was down.
func TestLedger_ServiceOfAnEarlierProcessIsRemoved(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				d.Set(plain(weights{a: 1}))
				d.sync()
				d.restart(policy)
				d.Set(spec.Desired{})
				d.wants()
				if len(d.ledger.disk) != 0 {
					t.Errorf("ledger is %q, want nothing", d.ledger.disk)
				}
			})
		})
	}
}

func TestLedger_HasAServiceUntilItIsGoneFromTheKernel(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1}))
		d.sync()
		d.table.Refuse(func(ipvs.Op) error { return syscall.ENOMEM })
		d.Set(spec.Desired{})
		if err := d.Sync(t.Context()); !errors.Is(err, syscall.ENOMEM) {
			t.Errorf("error is %v, want %v", err, syscall.ENOMEM)
		}
		d.table.Refuse(nil)
		d.restart(drift.Repair)
		d.Set(spec.Desired{})
		d.wants()
	})
}

func TestRun_RetriesAFailureBeforeTheNextResync(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.table.Refuse(func(ipvs.Op) error { return syscall.ENOMEM })
		d.Set(plain(weights{a: 1}))
		if err := d.Sync(t.Context()); !errors.Is(err, syscall.ENOMEM) {
			t.Errorf("error is %v, want %v", err, syscall.ENOMEM)
		}
		synctest.Wait()
		d.table.Refuse(nil)
		time.Sleep(2 * drift.FirstRetry)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1")
	})
}

func TestRelease_RemovesOurServicesOnly(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1}))
		d.sync()
		if err := d.Release(t.Context()); err != nil {
			t.Error(err)
		}
		d.wants()
		if len(d.ledger.disk) != 0 {
			t.Errorf("ledger is %q, want nothing", d.ledger.disk)
		}
	})
}

func TestDrift_IsRepairedWithinAResyncAndCounted(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1, b: 1}))
		d.sync()
		d.operator("192.0.2.100:80", b, 9)
		d.writes(1, func() { time.Sleep(drift.DefaultResyncInterval) })
		d.wants("-A -t 192.0.2.100:80 -s wrr",
			"-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1")
		if diff := cmp.Diff(map[string]uint64{"weight": 1}, d.Metrics().Drift); diff != "" {
			t.Errorf("drift counted (-want +got):\n%s", diff)
		}
		const line = `virtual_server=web real_server=192.0.2.22:80 field=weight actual=9 want=1 drift_policy=repair`
		if n := strings.Count(d.log.String(), line); n != 1 {
			t.Errorf("%q is logged %d times, want once:\n%s", line, n, d.log)
		}
	})
}

func TestDrift_OwnChangesAreIgnored(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.Set(web(weights{a: 1}))
		d.sync()
		d.checks.set(a, spec.Unhealthy)
		time.Sleep(drift.DefaultResyncInterval) // a health change without a Trigger
		d.Set(with(web(weights{a: 7}), func(v *spec.VirtualServer) { v.Scheduler = "rr" }))
		d.sync()
		d.table.Refuse(func(ipvs.Op) error { return syscall.EINVAL })
		d.Set(web(weights{a: 3, b: 1}))
		time.Sleep(time.Hour)
		d.table.Refuse(nil)
		time.Sleep(time.Hour)
		if got := d.Metrics().Drift; len(got) != 0 {
			t.Errorf("drift counted is %v, want none", got)
		}
	})
}

func TestPolicyReport_DriftStaysWhileOwnChangesAreWritten(t *testing.T) {
	onDirector(t, drift.Report, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(web(weights{a: 1, b: 1}))
		d.sync()
		d.operator("192.0.2.100:80", b, 9)
		d.writes(0, func() { time.Sleep(10 * drift.DefaultResyncInterval) })
		if diff := cmp.Diff([]string{"web 192.0.2.22:80 weight=9, want 1"}, d.drift()); diff != "" {
			t.Errorf("drift (-want +got):\n%s", diff)
		}
		if diff := cmp.Diff(map[string]uint64{"weight": 1}, d.Metrics().Drift); diff != "" {
			t.Errorf("drift counted (-want +got):\n%s", diff)
		}

		d.checks.set(a, spec.Unhealthy)
		d.writes(1, func() { d.Trigger("web") })
		d.wants("-A -t 192.0.2.100:80 -s wrr",
			"-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 9")

		d.writes(1, d.sync) // a PUT of the same
		if drift := d.drift(); len(drift) != 0 {
			t.Errorf("drift is %q, want none", drift)
		}
	})
}

// A failed change is retried even without other writes.
func TestPolicyReport_FailedWriteIsRepeated(t *testing.T) {
	onDirector(t, drift.Report, func(t *testing.T, d *director) {
		d.Set(plain(weights{a: 1}))
		d.sync()
		d.table.Refuse(func(ipvs.Op) error { return syscall.ENOMEM })
		d.Set(plain(weights{a: 2}))
		if err := d.Sync(t.Context()); !errors.Is(err, syscall.ENOMEM) {
			t.Errorf("error is %v, want %v", err, syscall.ENOMEM)
		}
		d.table.Refuse(nil)
		time.Sleep(drift.DefaultResyncInterval)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 2")
	})
}

func TestKernelThatFails_IsLoggedOnceAndTriedAgain(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.table.FailWith(ipvs.ErrUnavailable)
		d.Set(plain(weights{a: 1}))
		if err := d.Sync(t.Context()); !errors.Is(err, ipvs.ErrUnavailable) {
			t.Errorf("error is %v, want %v", err, ipvs.ErrUnavailable)
		}
		time.Sleep(time.Hour)
		if n := strings.Count(d.log.String(), "level=ERROR"); n != 1 {
			t.Errorf("%d errors in the log, want 1:\n%s", n, d.log)
		}
		_, status, _ := d.Status(t.Context())
		if want := (spec.IPVSStatus{Reason: "this kernel has no IPVS: load its module (modprobe ip_vs)"}); !cmp.Equal(want, status) {
			t.Errorf("status is %+v, want %+v", status, want)
		}
		if errs := d.Check(t.Context(), spec.VirtualServer{}); len(errs) != 1 || !strings.Contains(errs.Error(), "modprobe ip_vs") {
			t.Errorf("check says %v, want one error that names the module", errs)
		}

		d.table.FailWith(nil) // an operator loads the module
		time.Sleep(drift.DefaultResyncInterval)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1")
		_, status, _ = d.Status(t.Context())
		if want := (spec.IPVSStatus{Available: true, Version: "memory"}); !cmp.Equal(want, status) {
			t.Errorf("status is %+v, want %+v", status, want)
		}
		if errs := d.Check(t.Context(), spec.VirtualServer{}); errs != nil {
			t.Errorf("check says %v, want nothing", errs)
		}
	})
}

// A director that only runs VRRP needs no IPVS.
func TestKernelWithoutIPVS_IsNotAnErrorWithoutVirtualServers(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.table.FailWith(ipvs.ErrUnavailable)
		d.Set(spec.Desired{})
		d.sync()
		time.Sleep(time.Hour)
		if d.log.Len() != 0 {
			t.Errorf("log is not empty:\n%s", d.log)
		}
	})
}

func TestFailedService_DoesNotStopTheOthers(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		want := plain(weights{a: 1})
		bad := want.VirtualServers["web"]
		bad.Port, bad.Scheduler = 79, "twos"
		want.VirtualServers["bad"] = bad
		d.table.Refuse(func(op ipvs.Op) error {
			if op.Options.Scheduler == "twos" {
				return syscall.ENOENT
			}
			return nil
		})
		d.Set(want)
		err := d.Sync(t.Context())
		if failure, ok := errors.AsType[*ipvs.Error](err); !ok || failure.Op.Service != tcp("192.0.2.100:79") {
			t.Errorf("error is %v, want an *ipvs.Error of the bad service", err)
		}
		status, _, _ := d.Status(t.Context())
		if bad, web := status["bad"], status["web"]; bad.State != spec.ServiceDegraded || bad.Reason == "" || web.State != spec.ServiceUp || web.Reason != "" {
			t.Errorf("the bad one is %+v, the other %+v", bad.VirtualServerState, web.VirtualServerState)
		}
		d.table.Refuse(nil)
		time.Sleep(10 * time.Second)
		if status, _, _ := d.Status(t.Context()); status["bad"].State == spec.ServiceDegraded {
			t.Error("it is still degraded after it could be applied")
		}
		delete(want.VirtualServers, "bad")
		d.Set(want)
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 1")
	})
}

func TestStatus_HasStatesWeightsReasonsAndCounters(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(web(weights{a: 3, b: 1}))
		d.sync()
		d.checks.set(b, spec.Unhealthy)
		d.sync()
		d.table.SetConnections(ipvs.DestinationKey{Service: tcp("192.0.2.100:80"), Address: netip.MustParseAddrPort(a)}, ipvs.Connections{Active: 5, Inactive: 7, Persistent: 2})
		d.table.SetTraffic(ipvs.DestinationKey{Service: tcp("192.0.2.100:80"), Address: netip.MustParseAddrPort(a)}, ipvs.Traffic{
			Total: ipvs.Counts{Connections: 1 << 40, IncomingPackets: 2, OutgoingPackets: 3, IncomingBytes: 4, OutgoingBytes: 5}, PerSecond: ipvs.Counts{Connections: 6},
		})
		time.Sleep(2 * maxAge)
		got, _, _ := d.Status(t.Context())
		carried := spec.Traffic{
			Total:     spec.TrafficCounts{Connections: 1 << 40, IncomingPackets: 2, OutgoingPackets: 3, IncomingBytes: 4, OutgoingBytes: 5},
			PerSecond: spec.TrafficCounts{Connections: 6},
		}
		want := map[string]spec.VirtualServerStatus{"web": {
			VirtualServerState: spec.VirtualServerState{State: spec.ServiceUp, LiveWeight: 3},
			Identity:           spec.Identity{Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP},
			Scheduler:          "wrr",
			Traffic:            carried,
			RealServers: map[string]spec.RealServerStatus{
				a: {RealServerState: spec.RealServerState{Healthy: true, Weight: 3}, ActiveConnections: 5, InactiveConnections: 7, PersistentConnections: 2, Traffic: carried, ConnectionRate: 6},
				b: {RealServerState: spec.RealServerState{Reason: "connection refused"}},
			},
		}}
		if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b netip.Addr) bool { return a == b })); diff != "" {
			t.Errorf("status (-want +got):\n%s", diff)
		}
		d.checks.set(a, spec.Unhealthy)
		d.sync()
		if got, _, _ := d.Status(t.Context()); got["web"].State != spec.ServiceDown {
			t.Errorf("with no server up the service is %q, want %q", got["web"].State, spec.ServiceDown)
		}
	})
}

// Concurrent requests share passes.
func TestSync_CallsDuringAPassAreServedTogether(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		slow := &slowKernel{Fake: d.table}
		d.kernel = slow
		var all sync.WaitGroup
		for i := range 50 {
			d.Set(plain(weights{a: i + 1}))
			all.Go(func() {
				if err := d.Sync(t.Context()); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 50")
		if slow.reads > 6 {
			t.Errorf("50 requests read the table %d times, want at most 6", slow.reads)
		}
	})
}

// slowKernel delays reads.
type slowKernel struct {
	*ipvs.Fake
	reads int
}

func (s *slowKernel) Read(ctx context.Context, expected ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error) {
	s.reads++
	time.Sleep(100 * time.Millisecond)
	return s.Fake.Read(ctx, expected...)
}

func TestSync_CanBeCanceledDuringAnotherPass(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.passing <- struct{}{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := d.Sync(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("error is %v, want %v", err, context.DeadlineExceeded)
		}
		<-d.passing
	})
}

// crowd is n services with the servers of web.
func crowd(n int, servers weights) spec.Desired {
	one := plain(servers)
	d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{}, RealServers: spec.Servers[spec.RealServer]{}}
	for i := range n {
		name, v := fmt.Sprintf("web%d", i), one.VirtualServers["web"]
		v.Port = 1000 + i
		v.ForwardingMethod = spec.NAT
		d.VirtualServers[name] = v
		d.RealServers[name] = one.RealServers["web"]
	}
	return d
}

func (d *director) syncServices(names ...string) {
	d.t.Helper()
	if err := d.SyncServices(d.t.Context(), names...); err != nil {
		d.t.Error(err)
	}
}

func (d *director) weights(service string) (a1, b1 uint32) {
	table, _, err := d.table.Read(d.t.Context())
	if err != nil {
		d.t.Fatal(err)
	}
	servers := table[tcp(service)].Destinations
	return servers[netip.MustParseAddrPort(a)].Weight, servers[netip.MustParseAddrPort(b)].Weight
}

func TestSyncServices_ReadsOnlyTheChangedService(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		const many = 100
		all := crowd(many, weights{a: 1, b: 1})
		d.Set(all)
		d.sync()
		before := d.table.Reads()
		d.writes(1, func() {
			all = all.Clone()
			key := server(a)
			key.VirtualServer = "web7"
			all.RealServers.Put(key, spec.RealServer{Weight: 9})
			d.Set(all)
			d.syncServices("web7")
		})
		// Set triggers the write, and a sync by name reads the service once more.
		if n := d.table.Reads() - before; n > 4 {
			t.Errorf("%d services were read, want one, before and after", n)
		}
		if weight, _ := d.weights("192.0.2.100:1007"); weight != 9 {
			t.Errorf("weight is %d, want 9", weight)
		}
	})
}

func TestSyncServices_RepairsOnlyTheNamedService(t *testing.T) {
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		t.Run(string(policy), func(t *testing.T) {
			onDirector(t, policy, func(t *testing.T, d *director) {
				d.Set(crowd(3, weights{a: 1, b: 1}))
				d.sync()
				d.operator("192.0.2.100:1001", a, 5)
				d.operator("192.0.2.100:1002", a, 6)
				d.writes(1, func() { d.syncServices("web1") })
				one, _ := d.weights("192.0.2.100:1001")
				two, _ := d.weights("192.0.2.100:1002")
				if one != 1 || two != 6 {
					t.Errorf("weights are %d and %d, want the named one put right and the other as it was", one, two)
				}
				time.Sleep(2 * drift.DefaultResyncInterval)
				want := map[drift.Policy]uint32{drift.Repair: 1, drift.Report: 6}[policy]
				if two, _ = d.weights("192.0.2.100:1002"); two != want {
					t.Errorf("after a resync the other weight is %d, want %d", two, want)
				}
				if n := d.Metrics().Drift["weight"]; n != 2 {
					t.Errorf("%d weights drifted, want 2", n)
				}
			})
		})
	}
}

// Sooner than at the next resync.
func TestSyncServices_ComparesTheWholeTableAfterAFailure(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		all := crowd(20, weights{a: 1, b: 1})
		d.Set(all)
		d.sync()
		d.operator("192.0.2.100:1003", a, 5)
		d.table.Refuse(func(ipvs.Op) error { return syscall.EINVAL })
		if err := d.SyncServices(t.Context(), "web3"); err == nil {
			t.Error("a refused write is no failure")
		}
		d.operator("192.0.2.100:1004", a, 5)
		d.table.Refuse(nil)
		time.Sleep(2 * drift.FirstRetry)
		if weight, _ := d.weights("192.0.2.100:1004"); weight != 1 {
			t.Errorf("weight elsewhere is %d, want 1", weight)
		}
	})
}

// An externally created service is adopted with its servers, even in a partial pass.
func TestSyncServices_AdoptsAnExistingService(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		d.Set(spec.Desired{})
		d.sync()
		d.table.Edit(func(table ipvs.Table) {
			table[tcp("192.0.2.100:80")] = ipvs.Service{Options: ipvs.Options{Scheduler: "wrr"}, Destinations: map[netip.AddrPort]ipvs.Destination{
				netip.MustParseAddrPort(a): {Forwarding: ipvs.DirectRouting, Weight: 3},
			}}
		})
		d.writes(0, func() {
			d.Set(web(weights{a: 3})) // no result yet, so the table decides
			d.syncServices("web")
		})
		d.wants("-A -t 192.0.2.100:80 -s wrr", "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 3")
	})
}

// Set changes the desired state, and leaves the work to Run.
func (d *director) Set(desired spec.Desired) {
	d.SetDesired(desired)
	d.Trigger()
}

func testConfig(k Kernel, checks Checks) Config {
	return Standalone(k, checks, &ledger{}, slog.New(slog.DiscardHandler))
}

func TestHashBorrowsItsFallbackFlagWhileAServerFails(t *testing.T) {
	onDirector(t, drift.Repair, func(_ *testing.T, d *director) {
		const first, second = "-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w ", "-a -t 192.0.2.100:80 -r 192.0.2.22:80 -g -w 1"
		const spare = "192.0.2.23:80"
		state := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Scheduler, v.OnFailure = "sh", spec.Quiesce })
		state.RealServers.Put(server(spare), spec.RealServer{Weight: 1, Backup: true})

		for _, server := range []string{a, b, spare} {
			d.checks.set(server, spec.Healthy)
		}
		d.Set(state)
		d.wants("-A -t 192.0.2.100:80 -s sh", first+"1", second)

		d.checks.set(a, spec.Unhealthy)
		d.Trigger()
		d.wants("-A -t 192.0.2.100:80 -s sh -b sh-fallback", first+"0", second)

		d.checks.set(a, spec.Healthy)
		d.Trigger()
		d.wants("-A -t 192.0.2.100:80 -s sh", first+"1", second)
	})
}
