package mobyipvs

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moby/ipvs"
	"github.com/sirupsen/logrus"
	"golang.org/x/sys/unix"
)

// withFamily returns a guard for a kernel on which IPVS has the given ID, or is absent while that is 0.
func withFamily(id *uint16, setUp func()) *guard {
	return &guard{setUp: setUp, setupTimeout: time.Minute, currentFamily: func() (uint16, error) {
		if *id == 0 {
			return 0, unix.ENOENT
		}
		return *id, nil
	}}
}

func TestGuard_FollowsTheModule(t *testing.T) {
	var id uint16
	setups := 0
	g := withFamily(&id, func() { setups++ })
	for _, step := range []struct {
		name   string
		id     uint16
		want   error
		setups int
	}{
		{"absent", 0, ErrUnusable, 0},
		{"loaded later", 30, nil, 1},
		{"unloaded", 0, ErrUnusable, 1},
		{"reloaded", 31, ErrUnusable, 1},
	} {
		id = step.id
		if err := g.check(t.Context()); !errors.Is(err, step.want) || setups != step.setups {
			t.Errorf("%s: %v after %d setups, want %v after %d", step.name, err, setups, step.want, step.setups)
		}
	}
}

func TestGuard_OutlastsAHangingModprobe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		exited := make(chan struct{})
		g := withFamily(new(uint16(30)), func() { <-exited })
		if err := g.check(t.Context()); !errors.Is(err, ErrUnusable) {
			t.Errorf("while modprobe hangs: %v, want ErrUnusable", err)
		}
		close(exited)
		synctest.Wait()
		if err := g.check(t.Context()); err != nil {
			t.Errorf("after modprobe has exited: %v", err)
		}
	})
}

func TestGuard_ContainsNoisePanicsAndHangs(t *testing.T) {
	t.Setenv("PATH", t.TempDir()) // no modprobe
	var logged bytes.Buffer
	logrus.SetOutput(&logged)
	defer logrus.SetOutput(os.Stderr)
	g := withFamily(new(uint16(30)), setUpQuietly)

	err := g.call(t.Context(), "", func(*ipvs.Handle) error { panic("index out of range") })
	if err == nil || !strings.Contains(err.Error(), "index out of range") {
		t.Errorf("panic: %v", err)
	}
	if logged.Len() > 0 {
		t.Errorf("the library logged %q", &logged)
	}

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	err = g.call(ctx, "", func(h *ipvs.Handle) error {
		cancel()
		for { // until the socket is closed
			if _, err := h.GetServices(); err != nil && !errors.Is(err, unix.EPERM) {
				return err
			}
		}
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("endless call: %v, want context.Canceled", err)
	}
}
