package check

import (
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestStandbyTakesEffectAtItsFirstResult(t *testing.T) {
	t.Parallel()
	server := &target{want: &plan{method: &method{rise: 1, fall: 3}}, counter: counter{rise: 1, fall: 3}}
	for i, step := range []struct {
		err     error
		health  spec.Health
		standby bool
	}{
		{nil, spec.Healthy, false},
		{errors.New("timeout"), spec.Healthy, false},
		{errReplica, spec.Unhealthy, true},
		{errors.New("timeout"), spec.Unhealthy, false},
		{nil, spec.Healthy, false},
	} {
		server.record(newResult(time.Now(), 0, step.err))
		if server.health() != step.health || server.facts(time.Now()).Standby != step.standby {
			t.Errorf("after result %d: %s, %+v", i, server.health(), server.facts(time.Now()))
		}
	}
}

func TestLostQuorumDoesNotWaitForFall(t *testing.T) {
	t.Parallel()
	for noQuorum, want := range map[bool]spec.Health{true: spec.Unhealthy, false: spec.Healthy} {
		script := target{id: targetID{script: "db"}, counter: counter{health: spec.Healthy, fall: 3}}
		script.count(newResult(time.Now(), 0, probe.StoppedError{Reason: errRefused, NoQuorum: noQuorum}))

		if script.counter.health != want {
			t.Errorf("without a quorum %t: %s, want %s", noQuorum, script.counter.health, want)
		}
	}
}

// A server starts with the last result of an equal check in another service.
func TestLocalError_CountsAgainstAFencedServerThatSharesACheck(t *testing.T) {
	t.Parallel()
	d := checked(fenced(cluster(one)), func(v *spec.HealthCheck) { v.Fall = 1 })
	onBench(t, d, func(b bench) {
		b.prober.set(ofOne, syscall.EMFILE)
		b.pass(5 * time.Second)

		shared := d.Clone()
		shared.VirtualServers["other"] = d.VirtualServers["web"]
		shared.RealServers["other"] = d.RealServers["web"]
		b.Set(shared, "other")
		b.wantServer(spec.ServerKey{VirtualServer: "other", Address: key(one).Address}, spec.Unhealthy, "too many open files")
	})
}

func TestLocalError_KeepsHealthUnlessFenced(t *testing.T) {
	t.Parallel()
	const cannotRun = "the check cannot run on this director: too many open files"
	up, down, added := key("192.0.2.21:80"), key("192.0.2.22:80"), key("192.0.2.23:80")
	onBench(t, cluster("192.0.2.21:80", "192.0.2.22:80"), func(b bench) {
		b.prober.set(down.String(), syscall.ECONNREFUSED)
		b.pass(5 * time.Second)
		for _, server := range []spec.ServerKey{up, down, added} {
			b.prober.set(server.String(), syscall.EMFILE)
		}
		d := cluster("192.0.2.21:80", "192.0.2.22:80", "192.0.2.23:80")
		b.Set(d)
		b.pass(10 * time.Second)
		b.wantServer(up, spec.Healthy, cannotRun)
		b.wantServer(down, spec.Unhealthy, cannotRun)
		b.wantServer(added, spec.SuspectedUnhealthy, cannotRun)
		if w := b.Warnings("web"); len(w) != 1 || w[0].Code != spec.WarningCheckCannotRun || !strings.Contains(w[0].Message, "192.0.2.21:80 and 2 more") {
			b.t.Errorf("warnings: %v", w)
		}
		if facts, _ := b.Facts(up); !facts.LocalError || b.Metrics().LocalErrors == 0 || strings.Count(b.log.String(), "cannot run") != 1 {
			b.t.Errorf("facts %+v, metrics %+v, log:\n%s", facts, b.Metrics(), b.log)
		}

		fenced := d.VirtualServers["web"]
		fenced.OnFailure = spec.Remove
		d.VirtualServers["web"] = fenced
		b.Set(d, "web")
		b.pass(3 * time.Second)
		b.wantServer(up, spec.Unhealthy, "too many open files")

		for _, server := range []spec.ServerKey{up, down, added} {
			b.prober.set(server.String(), nil)
		}
		b.pass(2 * time.Second)
		if w := b.Warnings("web"); len(w) != 0 {
			b.t.Errorf("warnings after recovery: %v", w)
		}
	})
}
