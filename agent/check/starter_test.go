package check

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func newConnector(t *testing.T) *probe.Connector {
	t.Helper()
	c, err := probe.NewConnector()
	mustSucceed(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// A Checker with a real Connector and real servers.
func TestCheckerWithAConnector(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", lab.Loopback(t).String()+":0")
	if err != nil {
		t.Fatal(err)
	}
	mortal, closed, silent := l.Addr().String(), probetest.ClosedPort(t), probetest.Blackhole(t)
	connector := newConnector(t)
	c := newChecker(probe.Network{}, func(config *Config) { config.Starter = connector })
	c.Set(checked(cluster(mortal, closed, silent), func(v *spec.HealthCheck) {
		v.Interval, v.Timeout, v.Fall = spec.Duration(100*time.Millisecond), spec.Duration(90*time.Millisecond), 2
	}))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- c.Run(ctx) }()
	want := func(server string, v spec.Health, reason string) {
		t.Helper()
		var gotVerdict spec.Health
		var gotReason string
		for deadline := time.Now().Add(longTimeout); time.Now().Before(deadline); time.Sleep(time.Millisecond) {
			if gotVerdict, gotReason = c.Server(key(server)); gotVerdict == v && gotReason == reason {
				return
			}
		}
		t.Errorf("%s is %s (%q), want %s (%q)", server, gotVerdict, gotReason, v, reason)
	}
	want(mortal, spec.Healthy, "")
	want(closed, spec.Unhealthy, "connection refused")
	want(silent, spec.Unhealthy, "no response within 90ms")
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	want(mortal, spec.Unhealthy, "connection refused")
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if !connector.Idle() {
		t.Error("a connection is left behind")
	}
}

// sleepyConnector is held up after its first Wait for longer than a check may take.
type sleepyConnector struct {
	*probe.Connector
	rested bool
}

func (s *sleepyConnector) Wait(d time.Duration) error {
	if !s.rested {
		s.rested = true
		time.Sleep(150 * time.Millisecond)
		return nil
	}
	return s.Connector.Wait(d)
}

func TestResponseThatWasNotReadInTimeCounts(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", lab.Loopback(t).String()+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	of, results := key(l.Addr().String()), make(chan struct{}, 1)
	c := newChecker(probe.Network{}, func(config *Config) {
		config.Starter = &sleepyConnector{Connector: newConnector(t)}
		config.Changed = func(...string) {
			select {
			case results <- struct{}{}:
			default:
			}
		}
	})
	c.Set(checked(cluster(l.Addr().String()), func(v *spec.HealthCheck) {
		v.Interval, v.Timeout = spec.Duration(time.Hour), spec.Duration(100*time.Millisecond)
	}))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- c.Run(ctx) }()
	<-results
	if health, reason := c.Server(of); health != spec.Healthy {
		t.Errorf("it is %s: %s", health, reason)
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
