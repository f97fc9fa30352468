package check

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// The interval is much longer than the test, so the notifications must come from the kernel.
func TestChangeOfATrackedFileStartsARound(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "maintenance")
	files := probe.NewFiles([]string{path})
	t.Cleanup(func() { mustSucceed(t, files.Close()) })
	script := spec.CheckScript{File: path, Interval: spec.Duration(time.Hour), Timeout: spec.Duration(time.Minute), Rise: 1, Fall: 1}
	d := checked(cluster(one), func(v *spec.HealthCheck) {
		*v = spec.HealthCheck{Script: &spec.ScriptCheck{Name: "out"}, Interval: script.Interval, Timeout: script.Timeout, Rise: 1, Fall: 1}
	})
	d.CheckScripts["out"] = script
	var c *Checker
	changes := make(chan struct{}, 100)
	start := func(h Handover) (stop func()) {
		c = newChecker(probe.Network{Files: files}, func(config *Config) {
			config.Files = files
			config.Changed = func(...string) { changes <- struct{}{} }
		})
		c.TakeOver(h)
		c.Set(d)
		ctx, cancel := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- c.Run(ctx) }()
		return func() { cancel(); mustSucceed(t, <-ended) }
	}
	await := func(want spec.Health, err error) {
		t.Helper()
		mustSucceed(t, err)
		for deadline := time.After(longTimeout); ; {
			passing, known := c.Script("out")
			health, _ := c.Server(key(one))
			if known && passing == (want == spec.Healthy) && health == want {
				return
			}
			select {
			case <-changes:
			case <-deadline:
				t.Fatalf("the script passes: %t, the server is %s; want %s", passing, health, want)
			}
		}
	}
	stop := start(Handover{})
	await(spec.Healthy, nil)
	await(spec.Unhealthy, os.WriteFile(path, []byte("1"), 0o644))
	await(spec.Healthy, os.WriteFile(path, nil, 0o644))
	await(spec.Unhealthy, errors.Join(os.WriteFile(path+".new", []byte("1"), 0o644), os.Rename(path+".new", path)))
	stop()
	stop = start(c.Snapshot())
	await(spec.Healthy, os.Remove(path))
	files.Allow(nil)
	await(spec.Unhealthy, nil)
	stop()
}

// The interval is much longer than the test, so the notification must have come from the kernel.
func TestProcessExitStartsARoundImmediately(t *testing.T) {
	path := probetest.Program(t, "lvs-proxy-end")
	end := probetest.Start(t, path, "100")
	changes := make(chan struct{}, 10)
	c := newChecker(probe.Network{}, func(config *Config) { config.Changed = func(...string) { changes <- struct{}{} } })
	script := spec.DefaultCheckScript()
	script.Process, script.Interval, script.Timeout = filepath.Base(path), spec.Duration(
		time.Hour,
	), spec.Duration(time.Minute)
	server := key("192.0.2.21:80")
	d := checked(cluster("192.0.2.21:80"), func(v *spec.HealthCheck) {
		*v = spec.HealthCheck{
			Script:   &spec.ScriptCheck{Name: "proxy"},
			Interval: script.Interval,
			Timeout:  script.Timeout,
			Rise:     1,
			Fall:     1,
		}
	})
	d.CheckScripts["proxy"] = script
	c.Set(d)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	await := func(passing bool) {
		t.Helper()
		for deadline := time.After(longTimeout); ; {
			script, _ := c.Script("proxy")
			of, _ := c.Server(server)
			if script == passing && (of == spec.Healthy) == passing && of != spec.HealthUnknown {
				return
			}
			select {
			case <-changes:
			case <-deadline:
				t.Fatalf("the script passes: %t, the server is %s; want %t", script, of, passing)
			}
		}
	}
	await(true)

	// Further rounds keep the watch of the first one, which then has to notice the exit.
	first := exitWatchAfterRound(t, c, "proxy")
	if second := exitWatchAfterRound(t, c, "proxy"); first == nil || second != first {
		t.Errorf("the watch %p was replaced by %p", first, second)
	}

	end()
	await(false)
	if got := c.Scripts()["proxy"].Reason; got != "no process "+filepath.Base(path)+" is running" {
		t.Error(got)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// exitWatchAfterRound runs a round of a script whose series is waiting, and returns the watch that the series has then.
func exitWatchAfterRound(t *testing.T, c *Checker, script string) *exitWatch {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()

	target := c.scripts[script]
	before := target.runs
	c.advance(target.series, 0)

	for deadline := time.Now().Add(longTimeout); target.runs == before; {
		if time.Now().After(deadline) {
			t.Fatal("no round has run")
		}
		c.mu.Unlock()
		time.Sleep(time.Millisecond)
		c.mu.Lock()
	}
	return target.series.exits
}
