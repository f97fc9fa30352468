package migration

import (
	"io/fs"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func balancing() spec.Desired {
	return spec.Desired{VirtualServers: map[string]spec.VirtualServer{"web": {}}}
}

func TestMayManage(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		guard *Guard
		want  bool
	}{
		"no keepalived":            {guardOf(spec.Desired{}, ErrNotRunning), false},
		"keepalived only for VRRP": {guardOf(spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{"web": {}}}, nil), false},
		"keepalived balances":      {guardOf(balancing(), nil), true},
		"its file is unreadable":   {guardOf(spec.Desired{}, fs.ErrPermission), true},
	} {
		if got := test.guard.MayManage([]string{"tcp/192.0.2.100:443"}); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestMayRun(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{nil: true, fs.ErrPermission: true, ErrNotRunning: false} {
		if got := guardOf(spec.Desired{}, err).MayRun(); got != want {
			t.Errorf("after %v: got %t", err, got)
		}
	}
}

func TestMayManageLooksAgainForOtherServicesAndAfterAWhile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		seen, err := sighting{}, ErrNotRunning
		g := &Guard{read: func() (sighting, error) { return seen, err }}
		one, two := []string{"tcp/192.0.2.100:443"}, []string{"tcp/192.0.2.100:443", "tcp/192.0.2.100:8443"}
		g.MayManage(one)

		seen, err = sighting{managed: balancing()}, nil
		time.Sleep(time.Second)
		if !g.MayManage(two) {
			t.Error("the service of a keepalived that has just started is unmanaged")
		}

		seen, err = sighting{}, ErrNotRunning
		time.Sleep(verdictLifetime)
		if g.MayManage(two) {
			t.Error("a keepalived that has exited still excuses its services")
		}
	})
}
