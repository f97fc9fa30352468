package shutdownunit

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
)

// systemd does not respond while its status is the zero value.
type systemd struct {
	mu      sync.Mutex
	status  probe.UnitStatus
	changed chan struct{}
}

func (s *systemd) Status(context.Context, string) (probe.UnitStatus, <-chan struct{}, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.status == (probe.UnitStatus{}) {
		return s.status, s.changed, errors.New("no response")
	}
	return s.status, s.changed, nil
}

func (s *systemd) set(status probe.UnitStatus) {
	s.mu.Lock()
	defer s.mu.Unlock()

	close(s.changed)
	s.status, s.changed = status, make(chan struct{})
}

func TestWarnsWhileAShutdownWouldNotWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w Watcher
		var unneeded atomic.Bool
		s := &systemd{changed: make(chan struct{})}
		go w.Run(t.Context(), s, func() bool { return !unneeded.Load() })

		booting := probe.UnitStatus{Load: "loaded", Active: "inactive", Job: "start"}
		stopped := probe.UnitStatus{Load: "loaded", Active: "inactive"}
		for _, step := range []struct {
			name     string
			status   probe.UnitStatus
			lasts    time.Duration
			unneeded bool
			want     string
		}{
			{name: "no response"},
			{name: "booting", status: booting, lasts: bootTime / 2},
			{name: "the boot is stuck", status: booting, lasts: bootTime, want: "systemctl list-jobs"},
			{name: "active", status: probe.UnitStatus{Load: "loaded", Active: "active"}},
			{name: "stopping", status: probe.UnitStatus{Load: "loaded", Active: "deactivating", Job: "stop"}},
			{name: "stopped", status: stopped, want: "systemctl enable --now"},
			{name: "no response after that", want: "systemctl enable --now"},
			{name: "masked", status: probe.UnitStatus{Load: "masked", Active: "inactive"}},
			{name: "failed", status: probe.UnitStatus{Load: "loaded", Active: "failed"}, want: "is not active"},
			{name: "missing", status: probe.UnitStatus{Load: "not-found", Active: "inactive"}, want: "is not installed"},
			{name: "nothing drains", status: stopped, unneeded: true},
			{name: "an apply sets drain_timeout", status: stopped, lasts: 5 * time.Second, want: "is not active"},
		} {
			unneeded.Store(step.unneeded)
			s.set(step.status)
			time.Sleep(step.lasts)
			synctest.Wait()

			got := strings.Join(w.Warnings().Strings(), "")
			if !strings.Contains(got, step.want) || (got == "") != (step.want == "") {
				t.Errorf("%s: the warning is %q, want %q", step.name, got, step.want)
			}
		}
	})
}
