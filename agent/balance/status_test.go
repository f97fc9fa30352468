package balance

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestService_IsUpWhileAServerTakesConnections(t *testing.T) {
	t.Parallel()
	checked := spec.VirtualServer{Address: netip.MustParseAddr("192.0.2.100"), Port: 80, Protocol: spec.TCP, HealthCheck: &spec.HealthCheck{}}
	unchecked := checked
	unchecked.HealthCheck = nil
	for name, test := range map[string]struct {
		service   spec.VirtualServer
		weights   []int
		verdicts  []spec.Health
		up, known bool
	}{
		"no server":                      {checked, nil, nil, false, true},
		"one of two is up":               {checked, []int{1, 1}, []spec.Health{spec.Unhealthy, spec.Healthy}, true, true},
		"all are down":                   {checked, []int{1, 1}, []spec.Health{spec.Unhealthy, spec.Unhealthy}, false, true},
		"one is up, of one none knows":   {checked, []int{1, 1}, []spec.Health{spec.Healthy, spec.HealthUnknown}, true, true},
		"one is down, of one none says":  {checked, []int{1, 1}, []spec.Health{spec.Unhealthy, spec.HealthUnknown}, false, false},
		"nothing is known":               {checked, []int{1}, []spec.Health{spec.HealthUnknown}, false, false},
		"the one that is up is quiesced": {checked, []int{0}, []spec.Health{spec.Healthy}, false, true},
		"nobody checks":                  {unchecked, []int{1}, []spec.Health{spec.HealthUnknown}, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checks := &fakeChecks{results: map[string]spec.Health{}}
			d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{"web": test.service}, RealServers: spec.Servers[spec.RealServer]{}}
			for i, weight := range test.weights {
				address := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(21 + i)}), 80)
				d.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: address}, spec.RealServer{Weight: weight})
				checks.results[address.String()] = test.verdicts[i]
			}
			b := New(testConfig(ipvs.NewFake(), checks))
			if up, known := b.Service("web"); up || known {
				t.Errorf("before anything is wanted: up %t, known %t", up, known)
			}
			b.SetDesired(d)
			if up, known := b.Service("web"); up != test.up || known != test.known {
				t.Errorf("up %t, known %t, want %t and %t", up, known, test.up, test.known)
			}
			if up, known := b.Service("mail"); up || known {
				t.Errorf("one that is not there: up %t, known %t", up, known)
			}
		})
	}
}

func TestService_CountsTheWeightsOfCheckScripts(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Healthy)
		d.Set(with(byScript(web(weights{a: 1, b: 1})), func(v *spec.VirtualServer) { v.Quorum.Weight = 2 }))
		d.sync()
		for _, weight := range []int{1, 0, 3} {
			d.checks.weigh(a, weight)
			d.sync()
			status, _, _ := d.Status(t.Context())
			if up, _ := d.Service("web"); up != (status["web"].State == spec.ServiceUp) || up != (weight > 0) {
				t.Errorf("with weight %d it is up: %t, and by its status %s", weight, up, status["web"].State)
			}
		}
	})
}

func TestRecovered_WaitsForEveryServerAndForTheKernel(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		wants := func(when string, want bool) {
			t.Helper()
			if got := d.Recovered("web"); got != want {
				t.Errorf("%s: recovered is %t, want %t", when, got, want)
			}
		}
		wants("without the service", false)
		d.checks.set(a, spec.Healthy)
		d.checks.set(b, spec.Unhealthy)
		d.Set(web(weights{a: 1, b: 1}))
		d.sync()
		synctest.Wait()
		wants("with one server of two", false)
		d.checks.set(b, spec.Healthy)
		wants("before the table is written", false)
		d.sync()
		wants("with both servers in the table", true)
		d.checks.set(a, spec.Unhealthy)
		wants("after a failed check that no pass has seen", false)
	})
}

func TestAwaited_AreServicesOnTheAddressesThatAreNotCheckedYet(t *testing.T) {
	t.Parallel()
	checks := &fakeChecks{results: map[string]spec.Health{}}
	b := New(testConfig(ipvs.NewFake(), checks))
	ours, other := netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("192.0.2.101")
	expectOn := func(when string, addresses []netip.Addr, want bool, names ...string) {
		t.Helper()
		if got, awaited := b.Awaited(addresses); awaited != want || !slices.Equal(got, names) {
			t.Errorf("%s: on %s %q are awaited: %t", when, addresses, got, awaited)
		}
	}
	expect := func(when string, address netip.Addr, want bool, names ...string) {
		t.Helper()
		expectOn(when, []netip.Addr{address}, want, names...)
	}
	expect("before anything is desired", ours, true)
	b.SetDesired(spec.Desired{})
	expect("without services", ours, false)
	server := netip.MustParseAddrPort("192.0.2.21:80")
	b.SetDesired(spec.Desired{
		VirtualServers: map[string]spec.VirtualServer{
			"web":  {Address: ours, Port: 80, Protocol: spec.TCP, HealthCheck: &spec.HealthCheck{}},
			"mail": {Address: ours, Port: 25, Protocol: spec.TCP, HealthCheck: &spec.HealthCheck{}},
		},
		RealServers: spec.Servers[spec.RealServer]{"web": {server: {Weight: 1}}, "mail": {server: {Weight: 1}}},
	})
	expect("without verdict", ours, true, "mail", "web")
	expect("without verdict on another", other, false)
	expectOn("without verdict, for hooks that move addresses", nil, true, "mail", "web")
	for _, verdict := range []spec.Health{spec.Healthy, spec.Unhealthy} {
		checks.mu.Lock()
		checks.results[server.String()] = verdict
		checks.mu.Unlock()
		expect("with a verdict", ours, false)
	}
}
