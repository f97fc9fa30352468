package vrrp

import (
	"errors"
	"log/slog"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// interfaceIn implements Interfaces with one interface that may have an error.
type interfaceIn struct {
	Interfaces
	trouble error
}

func (i interfaceIn) Source(string, spec.Family) (int, netip.Addr, error) {
	return 2, netip.MustParseAddr("192.0.2.11"), i.trouble
}

func TestAddressesFailed_KeepsARouterInFaultOnlyIfItsInterfaceIsUp(t *testing.T) {
	t.Parallel()
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID, v.Interface = 51, "eth0"
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")}
	for trouble, want := range map[error]string{
		nil:                                  "no room for an address",
		errors.New("interface eth0 is down"): "",
	} {
		e := NewEngine(testConfig())
		e.Interfaces = interfaceIn{trouble: trouble}
		inst := &instance{spec: v, router: newVirtualRouter("web", v, e.Log, e.addressesFailed, new(atomic.Int64))}
		inst.router.failed(errors.New("no room for an address"))
		if got := e.faultOf(inst, interfaceFacts{}, nil); got != want {
			t.Errorf("with trouble %v the fault is afterwards %q, want %q", trouble, got, want)
		}
	}
}

func TestVirtualRouter_ResumesOnlyWithinActiveDownInterval(t *testing.T) {
	t.Parallel()
	const now = time.Hour
	for name, tt := range map[string]struct {
		last    time.Duration
		resumes bool
	}{
		"just now":                     {now - time.Millisecond, true},
		"just in time":                 {now - own(100).ActiveDownInterval(time.Second) + 1, true},
		"just too late":                {now - own(100).ActiveDownInterval(time.Second), false},
		"was not active":               {0, false},
		"of another boot, in the time": {now + 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			last := &atomic.Int64{}
			last.Store(int64(tt.last))
			r := newVirtualRouter("web", spec.VRRPInstance{
				VirtualRouterID:       51,
				Interface:             "eth0",
				Priority:              100,
				AdvertisementInterval: spec.Duration(time.Second),
			}, slog.New(slog.DiscardHandler), func(*virtualRouter, error) {}, last)
			r.resumeAfterKill(now)
			if got := r.desiredState().active; got != tt.resumes {
				t.Errorf("wants its addresses: %t, want %t", got, tt.resumes)
			}
			if got := last.Load() != 0; got != tt.resumes {
				t.Errorf("the time is kept: %t, want %t", got, tt.resumes)
			}
		})
	}
}
