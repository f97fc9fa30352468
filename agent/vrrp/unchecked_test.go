package vrrp_test

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// uncheckedStory returns the states of the instance web. Parentheses have the state before an unchecked fault that has ended.
func (r *recorder) uncheckedStory() string {
	synctest.Wait()

	var words []string
	for _, e := range r.of(spec.EventStateChanged) {
		switch {
		case e.Name != "web":
		case e.State.Unchecked:
			words = append(words, "unchecked")
		case e.State.UncheckedFrom != "":
			words = append(words, e.State.To+"("+string(e.State.UncheckedFrom)+")")
		default:
			words = append(words, e.State.To)
		}
	}
	return strings.Join(words, " ")
}

func requiring(scripts ...string) spec.VRRPInstance {
	v := instance(150)
	v.TrackScripts = map[string]spec.Track{}
	for _, name := range scripts {
		v.TrackScripts[name] = spec.Track{}
	}
	return v
}

func TestEvents_MarkFaultThatAwaitsFirstResult(t *testing.T) {
	t.Parallel()
	type step func(*director)
	track := func(scripts ...string) step { return func(d *director) { d.set(web(requiring(scripts...))) } }
	pass := func(script string) step { return func(d *director) { d.scripts.pass(script) } }
	fail := func(script string) step { return func(d *director) { d.scripts.fail(script) } }
	linkDown := func(d *director) { d.machine.SetFailure("eth0", "interface eth0 is down") }
	linkUp := func(d *director) { d.machine.SetFailure("eth0", "") }
	trackAsBackup := func(d *director) {
		track()(d)
		synctest.Wait()
		track("a")(d)
	}
	group := func(d *director) {
		own, other := requiring("a"), requiring("b")
		own.SyncGroup, other.SyncGroup = "all", "all"
		other.VirtualRouterID++
		other.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.200/24")}
		d.set(map[string]spec.VRRPInstance{"web": own, "www": other})
	}

	const healthy, failed = "unchecked backup(initialize) active", "unchecked fault(initialize)"
	for name, test := range map[string]struct {
		steps []step
		want  string
	}{
		"all pass":                  {[]step{track("a", "b"), pass("a"), pass("b")}, healthy},
		"all fail":                  {[]step{track("a", "b"), fail("a"), fail("b")}, failed},
		"one fails, one is slow":    {[]step{track("a", "b"), fail("b")}, failed},
		"one recovers, one fails":   {[]step{track("a", "b"), fail("b"), pass("b"), fail("a")}, failed},
		"recovery":                  {[]step{track("a"), fail("a"), pass("a")}, failed + " backup active"},
		"the link goes down":        {[]step{track("a"), linkDown}, failed},
		"the link is down at first": {[]step{linkDown, track("a"), linkUp, fail("a")}, "fault"},
		"a sync group passes":       {[]step{group, pass("a"), pass("b")}, healthy},
		"another member is slow":    {[]step{group, pass("a")}, "unchecked"},
		"another member fails":      {[]step{group, fail("b")}, failed},
		"a backup gets a new check": {[]step{trackAsBackup, pass("a")}, "backup unchecked backup(backup) active"},
		"a holder gets a new check": {[]step{track(), track("a"), fail("a")}, "backup active fault"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
				for _, step := range test.steps {
					step(d)
					d.engine.Trigger()
					time.Sleep(5 * time.Second)
				}
				if got := d.events.uncheckedStory(); got != test.want {
					t.Errorf("%q, want %q", got, test.want)
				}
			})
		})
	}
}

func TestEvents_UncheckedFaultSurvivesUpgrade(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := start(t, vrrp.NewMemoryNetwork(), "192.0.2.11/24", &link.MemoryLedger{})
		d.set(web(requiring("a")))
		eventually(t, "it is in fault", d.is(spec.InstanceFault))

		next := d.successor(web(requiring("a")))
		d.handOver(next)
		if got := next.events.uncheckedStory(); got != "" {
			t.Errorf("before the first result: %q", got)
		}

		next.scripts.fail("a")
		next.engine.Trigger()
		time.Sleep(time.Second)
		if got := next.events.uncheckedStory(); got != "fault(initialize)" {
			t.Errorf("after a failure: %q", got)
		}
	})
}
