package witness

import (
	"context"
	"net/netip"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestOnlyABackupProbesAVIPThatItHasItself(t *testing.T) {
	t.Parallel()
	local := spec.Unusable("it has the address itself")

	for name, test := range map[string]struct {
		state        spec.InstanceState
		routed, want spec.Handshakes
	}{
		"a draining backup":        {spec.InstanceBackup, local, answered},
		"the active director":      {spec.InstanceActive, local, local},
		"a backup without the VIP": {spec.InstanceBackup, refused, refused},
	} {
		p := newProber()
		p.Instance = func(string) spec.VRRPInstanceStatus {
			return spec.VRRPInstanceStatus{VRRPInstanceState: spec.VRRPInstanceState{State: test.state}}
		}
		p.Visit = func(_ context.Context, visit vipprobe.Visit) spec.Handshakes {
			if visit.Interface == "eth0" {
				return answered
			}
			return test.routed
		}

		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}, Handshakes: 1}).Results[endpoint]
		if got != test.want {
			t.Errorf("%s: %+v, want %+v", name, got, test.want)
		}
	}
}

func TestControlNeedsAFailedConfiguredPortAndAnotherActiveRouter(t *testing.T) {
	t.Parallel()
	backup := spec.VRRPInstanceState{State: spec.InstanceBackup, ActiveRouter: "192.0.2.11"}

	for name, test := range map[string]struct {
		port  uint16
		vip   spec.Handshakes
		state spec.VRRPInstanceState
		want  spec.HandshakeOutcome
	}{
		"the VIP fails":                 {80, refused, backup, spec.HandshakeAnswered},
		"the VIP works":                 {80, answered, backup, ""},
		"the port is not configured":    {22, refused, backup, ""},
		"no router is known":            {80, refused, spec.VRRPInstanceState{State: spec.InstanceBackup}, spec.HandshakeUnusable},
		"this director is active":       {80, refused, spec.VRRPInstanceState{State: spec.InstanceActive, ActiveRouter: "192.0.2.12"}, spec.HandshakeUnusable},
		"the router has another family": {80, refused, spec.VRRPInstanceState{State: spec.InstanceBackup, ActiveRouter: "fe80::1"}, spec.HandshakeUnusable},
	} {
		vip, p := netip.AddrPortFrom(st.VIP(100), test.port), newProber()
		p.Instance = func(string) spec.VRRPInstanceStatus { return spec.VRRPInstanceStatus{VRRPInstanceState: test.state} }
		p.Handshakes = func(_ context.Context, to netip.AddrPort, _ int, _ map[netip.Addr]bool) spec.Handshakes {
			if to == vip {
				return test.vip
			}
			return answered
		}

		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{vip}, Handshakes: 1, Control: true}).Results[vip]
		if got.Control != test.want {
			t.Errorf("%s: the control is %q, want %q", name, got.Control, test.want)
		}
	}
}

func TestUDPProbeNeedsAQueryAndPacketSockets(t *testing.T) {
	t.Parallel()
	tracked := tracking(`"udp":{"port":80,"send":"ping","expect":"pong"}`, "")
	visit := func(context.Context, vipprobe.Visit) spec.Handshakes { return answered }

	for name, test := range map[string]struct {
		state spec.Desired
		visit func(context.Context, vipprobe.Visit) spec.Handshakes
		want  spec.HandshakeOutcome
	}{
		"both":              {tracked, visit, spec.HandshakeAnswered},
		"no query":          {withoutService(), visit, spec.HandshakeUnusable},
		"no packet sockets": {tracked, nil, spec.HandshakeUnusable},
	} {
		p := newProber()
		p.States = func() (stored, running spec.Desired) { return test.state, test.state }
		p.Visit = test.visit

		got := p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{endpoint}, Handshakes: 1, UDP: true}).Results[endpoint]
		if got.Outcome != test.want {
			t.Errorf("%s: %+v, want %s", name, got, test.want)
		}
	}
}
