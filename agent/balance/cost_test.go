package balance

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkedCrowd is n services of ten servers each, all of which are checked.
func checkedCrowd(n int) spec.Desired {
	servers := weights{}
	for i := range 10 {
		servers[poolServer(i)] = 1
	}
	d := crowd(n, servers)
	check := spec.DefaultHealthCheck()
	check.TCP = &spec.TCPCheck{}
	for name, v := range d.VirtualServers {
		v.HealthCheck = &check
		d.VirtualServers[name] = v
	}
	return d
}

// healthy is a Health by which all servers are up.
type healthy struct{}

func (healthy) Server(spec.ServerKey) (spec.Health, string) { return spec.Healthy, "" }

// settled is a balancer whose table matches the desired state.
func settled(t testing.TB, k Kernel, d spec.Desired) *Balancer {
	t.Helper()
	b := New(testConfig(k, healthy{}))
	b.SetDesired(d)
	if err := b.Sync(t.Context()); err != nil {
		t.Fatal(err)
	}
	return b
}

// weigh gives a server of web7 another weight, as a request does.
func weigh(t testing.TB, b *Balancer, d spec.Desired, weight int) spec.Desired {
	t.Helper()
	d, err := d.With(spec.Change{Kind: spec.KindRealServer, Key: "web7/192.0.2.22:80", Value: spec.RealServer{Weight: weight}})
	if err != nil {
		t.Fatal(err)
	}
	b.SetDesired(d, "web7")
	if err := b.SyncServices(t.Context(), "web7"); err != nil {
		t.Fatal(err)
	}
	return d
}

func TestCost_OneWeightReadsAndWritesItsServiceOnly(t *testing.T) {
	// Not parallel: AllocsPerRun measures the whole process.
	cost := func(services int) float64 {
		d := checkedCrowd(services)
		b, weight := settled(t, ipvs.NewFake(), d), 1
		return testing.AllocsPerRun(20, func() {
			weight = 3 - weight
			d = weigh(t, b, d, weight)
		})
	}
	// Copying a longer list of services takes a few more allocations.
	if few, many := cost(10), cost(1000); many > few+50 {
		t.Errorf("%.0f allocations among 1,000 services, %.0f among 10", many, few)
	}
}

func BenchmarkOneWeightAmongThousandServices(b *testing.B) {
	d := checkedCrowd(1000)
	balancer, weight := settled(b, ipvs.NewFake(), d), 1
	b.ReportAllocs()
	for b.Loop() {
		weight = 3 - weight
		d = weigh(b, balancer, d, weight)
	}
}

func TestCost_HealthOfOneServerReadsItsServiceOnly(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		d.checks.set(a, spec.Healthy)
		all := crowd(100, weights{a: 1, b: 1})
		alone := all.VirtualServers["web7"]
		alone.HealthCheck = &spec.HealthCheck{Probes: spec.Probes{TCP: &spec.TCPCheck{}}}
		all.VirtualServers["web7"] = alone
		d.Set(all)
		d.sync()
		before := d.table.Reads()
		d.checks.set(b, spec.Healthy)
		d.writes(1, func() { d.Trigger("web7") })
		if n := d.table.Reads() - before; n > 2 {
			t.Errorf("%d services were read, want one, before and after", n)
		}
	})
}

// running runs a balancer until the returned function is called.
func running(t *testing.T, b *Balancer) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- b.Run(ctx) }()
	return func() {
		cancel()
		if err := <-ended; err != nil {
			t.Errorf("Run ended with %v", err)
		}
	}
}

// slow is a table with delayed operations.
type slow struct {
	*ipvs.Fake
	passes atomic.Int64
}

func (s *slow) Info(ctx context.Context) (string, error) {
	s.passes.Add(1)
	time.Sleep(100 * time.Millisecond)
	return s.Fake.Info(ctx)
}

func TestTrigger_ManyInARowAreServedTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := &slow{Fake: ipvs.NewFake()}
		b := settled(t, table, checkedCrowd(1))
		stop := running(t, b)
		before := table.passes.Load()
		for range 1000 {
			b.Trigger("web0")
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(maxPause)
		// Ten seconds, in which a pass and its pause take 400 ms.
		if n := table.passes.Load() - before; n < 20 || n > 30 {
			t.Errorf("%d passes, want about 25", n)
		}
		stop()
		if b.served != b.requests.Load() {
			t.Error("the last verdict was not served")
		}
	})
}

func TestTrigger_FirstOneAfterAPauseIsServedImmediately(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := &slow{Fake: ipvs.NewFake()}
		b := settled(t, table, checkedCrowd(1))
		defer running(t, b)()
		for range 3 {
			time.Sleep(2 * maxPause)
			before := table.passes.Load()
			b.Trigger("web0")
			synctest.Wait()
			if table.passes.Load() != before+1 {
				t.Error("a verdict waits though nothing went before it")
			}
		}
	})
}

// passed has the virtual servers whose real servers have passed their checks.
type passed struct{ sync.Map }

func (p *passed) Server(key spec.ServerKey) (spec.Health, string) {
	if _, has := p.Load(key.VirtualServer); has {
		return spec.Healthy, ""
	}
	return spec.HealthUnknown, ""
}

func TestTrigger_FirstServersOfAServiceDoNotWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table, checks := &slow{Fake: ipvs.NewFake()}, &passed{}
		b := New(testConfig(table, checks))
		b.SetDesired(checkedCrowd(2))
		if err := b.Sync(t.Context()); err != nil {
			t.Fatal(err)
		}
		defer running(t, b)()
		for _, name := range []string{"web0", "web1"} {
			checks.Store(name, true)
			b.Trigger(name)
			time.Sleep(10 * time.Millisecond)
		}
		time.Sleep(200 * time.Millisecond) // two passes
		actual, _, err := table.Read(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for key, service := range actual {
			if len(service.Destinations) == 0 {
				t.Errorf("%s has no server", key)
			}
		}
	})
}
