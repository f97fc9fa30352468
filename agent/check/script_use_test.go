package check

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// scriptUse says what refers to the script "s".
type scriptUse struct{ service, server, instance, anycast bool }

func (u scriptUse) state(command ...string) spec.Desired {
	script := spec.DefaultCheckScript()
	script.Command, script.Timeout = command, script.Interval
	d := spec.Desired{CheckScripts: map[string]spec.CheckScript{"s": script}}

	check := &spec.HealthCheck{Interval: script.Interval, Timeout: script.Timeout, Rise: 1, Fall: 1, Script: &spec.ScriptCheck{Name: "s"}}
	if u.service {
		d.VirtualServers = map[string]spec.VirtualServer{"web": {HealthCheck: check}}
	}
	if u.server {
		key, _ := spec.ParseServerKey("web/192.0.2.21:80")
		d.VirtualServers = map[string]spec.VirtualServer{"web": {}}
		d.RealServers = spec.Servers[spec.RealServer]{"web": {key.Address: {HealthCheck: check}}}
	}
	if u.instance {
		d.VRRPInstances = map[string]spec.VRRPInstance{"web": {TrackScripts: map[string]spec.Track{"s": {}}}}
	}
	if u.anycast {
		d.AnycastAddresses = map[string]spec.AnycastAddress{"web": {TrackScripts: []string{"s"}}}
	}
	return d
}

// wantOwnRounds checks whether the failing script "s" runs without a server, and that only then it counts as failing.
func (b bench) wantOwnRounds(program string, want bool) {
	b.t.Helper()
	b.prober.set(program, errors.New("exit status 1"))
	b.pass(0)
	b.prober.times(program)
	b.pass(3 * time.Second)

	runs, status := len(b.prober.times(program)) > 0, b.Scripts()["s"]
	if runs != want || status.IsTrouble() != want || status.Idle == want || b.ScriptState("s") != status.CheckScriptState {
		b.t.Errorf("it runs without a server: %t, want %t; status %+v", runs, want, status)
	}

	status.Idle = false
	if status.IsTrouble() != want {
		b.t.Errorf("a reader that does not know of idle scripts misjudges %+v", status)
	}
}

func TestProgramForServersRunsAloneOnlyForATracker(t *testing.T) {
	t.Parallel()
	readsVariable := filepath.Join(t.TempDir(), "check")
	if err := os.WriteFile(readsVariable, []byte("#!/bin/sh\nnc -z $LVS_SERVER_ADDRESS 80\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	for name, tt := range map[string]struct {
		use     scriptUse
		command []string
		runs    bool
	}{
		"unused":                       {scriptUse{}, []string{"/check"}, true},
		"unused, with a placeholder":   {scriptUse{}, []string{"/check", "${port}"}, false},
		"unused, with a variable":      {scriptUse{}, []string{readsVariable}, false},
		"of a service without servers": {scriptUse{service: true}, []string{"/check"}, false},
		"of one server":                {scriptUse{server: true}, []string{"/check"}, false},
		"also of an instance":          {scriptUse{service: true, instance: true}, []string{readsVariable}, true},
		"also of an anycast address":   {scriptUse{service: true, anycast: true}, []string{"/check"}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			onBench(t, tt.use.state(tt.command...), func(b bench) { b.wantOwnRounds(tt.command[0], tt.runs) })
		})
	}
}

func TestProgramFollowsChangesOfItsUses(t *testing.T) {
	t.Parallel()
	onBench(t, scriptUse{}.state("/check"), func(b bench) {
		b.wantOwnRounds("/check", true)
		b.Set(scriptUse{service: true}.state("/check"), "web")
		b.wantOwnRounds("/check", false)
		b.SetInstances(scriptUse{service: true, instance: true}.state("/check"))
		b.wantOwnRounds("/check", true)
		b.SetInstances(scriptUse{service: true}.state("/check"))
		b.wantOwnRounds("/check", false)
		b.Set(scriptUse{}.state("/check"), "web")
		b.wantOwnRounds("/check", true)
	})
}

func TestIdleProgramOnTrialHasAResultButReportsNothing(t *testing.T) {
	t.Parallel()
	onBench(t, scriptUse{service: true}.state("/check"), func(b bench) {
		published := func() int { return len(b.events.Since(time.Time{}, spec.EventStateChanged)) }
		b.prober.set("/check", errors.New("exit status 1"))

		_, release := b.RunIdle([]string{"s"})
		b.pass(time.Second)
		b.wantScript("s", spec.Unhealthy)
		if b.ScriptState("s").IsTrouble() || published() != 0 {
			b.t.Errorf("a trial is reported: %+v, %d events", b.ScriptState("s"), published())
		}
		release()
		b.wantOwnRounds("/check", false)

		// The result of a trial is the tracker's first.
		b.prober.set("/check", nil)
		_, release = b.RunIdle([]string{"s"})
		b.pass(time.Second)
		b.SetInstances(scriptUse{service: true, instance: true}.state("/check"))
		release()
		b.wantScript("s", spec.Healthy)
		if published() != 1 {
			b.t.Errorf("%d events, want that of the first result", published())
		}
	})
}
