package spec

import (
	"net/netip"
	"testing"
)

func TestFailOpen_Validation(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		change  func(*VirtualServer, *RealServer)
		pointer string
	}{
		"removal with a drain":    {func(v *VirtualServer, _ *RealServer) { v.OnFailure = Remove }, ""},
		"removal implied by UDP":  {func(v *VirtualServer, _ *RealServer) { v.Protocol, v.DrainTimeout = UDP, 0 }, ""},
		"share out of range":      {func(v *VirtualServer, _ *RealServer) { v.FailOpen.BelowPercent = 101 }, "/fail_open/below_percent"},
		"fenced service":          {func(v *VirtualServer, _ *RealServer) { v.OnFailure, v.DrainTimeout = Remove, 0 }, "/fail_open"},
		"fenced by on_failure":    {func(v *VirtualServer, s *RealServer) { s.OnFailure, v.DrainTimeout = Remove, 0 }, "/on_failure"},
		"fenced by drain_timeout": {func(v *VirtualServer, s *RealServer) { v.OnFailure, s.DrainTimeout = Remove, new(Duration) }, "/drain_timeout"},
	} {
		v, server := DefaultVirtualServer(), DefaultRealServer()
		v.Address, v.Port, v.ForwardingMethod, v.FailOpen = netip.MustParseAddr("192.0.2.100"), 80, NAT, &FailOpen{}
		test.change(&v, &server)
		got := ""
		if errs := append(v.Validate(), v.Admit(netip.MustParseAddrPort("192.0.2.21:80"), server)...); len(errs) > 0 {
			got = errs[0].Pointer
		}
		if got != test.pointer {
			t.Errorf("%s: error at %q, want %q", name, got, test.pointer)
		}
	}
}

func TestFailOpen_ReachesOnlyUnfilteredHooks(t *testing.T) {
	t.Parallel()
	d := Desired{VirtualServers: map[string]VirtualServer{"web": {Notify: map[string]Hook{
		"all": {Style: HookEvent}, "down": {Style: HookEvent, States: []string{ServiceDown}},
	}}}}
	if got := d.HooksFor(Event{Type: EventFailOpenBegun, Kind: KindVirtualServer, Name: "web"}); len(got) != 1 || got[0].Name != "all" {
		t.Errorf("hooks: %v", got)
	}
}
