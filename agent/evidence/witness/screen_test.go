package witness

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const controlPort = 40001

// screening is what the holder's firewall and trace show.
type screening struct {
	fate, elsewhere firewall.Fate
	probe, control  vipprobe.Progress
}

func (s screening) install(w *Witness) {
	w.Firewall = func(spec.Protocol, netip.AddrPort, netip.AddrPort) (_, _ firewall.Fate) { return s.fate, s.elsewhere }
	w.Trace = func() func() map[vipprobe.Ports]vipprobe.Progress {
		return func() map[vipprobe.Ports]vipprobe.Progress {
			return map[vipprobe.Ports]vipprobe.Progress{{From: client.Port(), To: 80}: s.probe, {From: controlPort, To: 80}: s.control}
		}
	}
}

func withControl(probe, control spec.Handshakes) spec.Handshakes {
	return spec.Handshakes{Outcome: probe.Outcome, Client: client, Worked: true, Control: control.Outcome, ControlPort: controlPort}
}

func TestFailureOnANewHolderNeedsTheControl(t *testing.T) {
	for name, test := range map[string]struct {
		seen spec.Handshakes
		host screening
		want spec.Verdict
	}{
		"healthy":                  {answered, screening{}, spec.VerdictYes},
		"stranded":                 {withControl(silent, answered), screening{}, spec.VerdictNo},
		"only the VIP listens":     {withControl(silent, refused), screening{}, spec.VerdictNo},
		"only the VIP is open":     {withControl(silent, silent), screening{control: vipprobe.Arrived}, spec.VerdictNo},
		"stranded behind a limit":  {withControl(silent, answered), screening{fate: firewall.MayDrop}, spec.VerdictNo},
		"nothing listens":          {withControl(refused, refused), screening{}, spec.VerdictNo},
		"blocked on the way":       {withControl(silent, silent), screening{}, spec.VerdictUnknown},
		"blocked by this host":     {withControl(silent, answered), screening{fate: firewall.Drops}, spec.VerdictUnknown},
		"a full backlog":           {withControl(silent, silent), screening{probe: vipprobe.Arrived, control: vipprobe.Arrived}, spec.VerdictUnknown},
		"a limit on only the VIP":  {withControl(silent, answered), screening{fate: firewall.MayDrop, probe: vipprobe.Arrived}, spec.VerdictUnknown},
		"an agent without control": {silent, screening{}, spec.VerdictUnknown},
	} {
		f := newDirector(st.State())
		f.results["d2"], f.host = test.seen, test.host
		run(t, f, func(t *testing.T, w *Witness) {
			time.Sleep(deadline)
			path, move := w.Path(web), w.ProbeMove(t.Context(), []netip.AddrPort{endpoint})[endpoint]
			if path.Verdict != test.want || move.Verdict != test.want {
				t.Errorf("%s: path %+v and move %+v, want %s", name, path, move, test.want)
			}
		})
	}
}

func TestRateLimitExcusesOnlyWhatItCanCause(t *testing.T) {
	limit := screening{fate: firewall.MayDrop, elsewhere: firewall.MayDrop, probe: vipprobe.Arrived}
	for name, test := range map[string]struct {
		seen        spec.Handshakes
		host        screening
		lost, alarm bool
	}{
		"dropped":            {withControl(silent, silent), limit, false, false},
		"reset":              {withControl(refused, refused), screening{fate: firewall.MayReset, probe: vipprobe.Arrived}, false, false},
		"a closed port":      {withControl(refused, refused), limit, true, true},
		"the limit has room": {withControl(silent, answered), limit, false, true},
		"lost on the way":    {withControl(silent, silent), screening{fate: firewall.MayDrop}, true, true},
		"lost behind IPVS":   {withControl(silent, silent), screening{fate: firewall.MayDrop, probe: vipprobe.Forwarded}, true, true},
	} {
		f := newDirector(st.State())
		f.host = test.host
		run(t, f, func(t *testing.T, w *Witness) {
			baseline, _ := w.Before(t.Context(), Scope{Service: "web"}, nil)
			f.after(0, func() { f.results["d2"] = test.seen })
			lost := w.Lost(t.Context(), baseline) != ""

			time.Sleep(deadline + minPause)
			if alarm := w.Path(web).Verdict == spec.VerdictNo; lost != test.lost || alarm != test.alarm {
				t.Errorf("%s: lost is %t, and the path %+v", name, lost, w.Path(web))
			}
		})
	}
}

func TestProbesSlowDownForARateLimitAndRecover(t *testing.T) {
	f := newDirector(st.State())
	f.host = screening{fate: firewall.MayDrop, probe: vipprobe.Arrived}
	run(t, f, func(t *testing.T, w *Witness) {
		probes := func(result spec.Handshakes) int {
			f.after(time.Hour, func() { f.results["d2"] = result })
			f.after(maxPause, func() { clear(f.asked) })
			defer f.lock()()
			return f.asked[endpoint]
		}

		if slow, fast := probes(withControl(silent, silent)), probes(answered); slow > 1 || fast != int(maxPause/period) {
			t.Errorf("%d probes with the limit, and %d without it; the path is %+v", slow, fast, w.Path(web))
		}
	})
}

func TestFormerHolderRemembersWhatWorked(t *testing.T) {
	f := newDirector(st.State())
	run(t, f, func(t *testing.T, w *Witness) {
		f.after(deadline, func() { f.backup = true })
		report := spec.WitnessReport{Results: map[netip.AddrPort]spec.Handshakes{endpoint: silent}}
		w.Remember(spec.WitnessRequest{Control: true}, report)
		if !report.Results[endpoint].Worked || !slices.Contains(w.Working("vi"), endpoint) {
			t.Errorf("it reports %+v, and %v as working", report, w.Working("vi"))
		}
	})
}

func TestWorkingTCPPortHidesNothingAboutUDP(t *testing.T) {
	script := spec.Change{Kind: spec.KindCheckScript, Key: "dns", Value: st.Decode[spec.CheckScript](`"dns":{"port":53,"name":"example.com"}`)}
	wrong := spec.Handshakes{Outcome: spec.HandshakeSilent, WrongSource: netip.MustParseAddr("192.0.2.11")}
	for _, test := range []struct {
		port   string
		udp    spec.Handshakes
		reason spec.Reason
		detail string
	}{
		{"53", answered, spec.ReasonWitnessed, ""},
		{"53", wrong, spec.ReasonWrongSource, "from 192.0.2.11"},
		{"53", refused, spec.ReasonPathFails, "UDP queries"},
		{"123", answered, spec.ReasonWitnessed, "123/udp is not checked"},
	} {
		f := newDirector(st.With(withoutService(`"track_scripts":{"dns":{}}`, `"service_ports":["53","`+test.port+`/udp"]`), script))
		f.udp = test.udp
		run(t, f, func(t *testing.T, w *Witness) {
			if time.Sleep(deadline); w.Path(vi).Reason != test.reason || !strings.Contains(w.Path(vi).Detail, test.detail) {
				t.Errorf("path %+v, want %s and %q", w.Path(vi), test.reason, test.detail)
			}
		})
	}
}

func TestGatewayNeedsNoServicePorts(t *testing.T) {
	forwarding := withoutService()
	forwarding.IPVSSettings = &spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{IPForward: new(true)}}
	auxiliary := withoutService(`"sync_group":"g"`, `"track_scripts":{"conntrackd":{"proves_service":false}}`)
	for i, d := range []spec.Desired{withoutService(), withoutService(`"sync_group":"g"`), forwarding, auxiliary} {
		if noted := len(localTargets(d, "vi", nil)) > 0; noted != (i == 0) {
			t.Errorf("state %d: the missing ports are noted: %t", i, noted)
		}
	}
}

func TestControlGoesOnlyToConfiguredPortsOfTheActiveRouter(t *testing.T) {
	for to, want := range map[string]string{
		"192.0.2.100:80": "192.0.2.100:80 192.0.2.11:80",
		"192.0.2.100:22": "192.0.2.100:22",
		"192.0.2.11:80":  "",
	} {
		var sent []netip.AddrPort
		p := newProber()
		p.Handshakes = func(_ context.Context, to netip.AddrPort, _ int, _ map[netip.Addr]bool) spec.Handshakes {
			sent = append(sent, to)
			return refused
		}
		p.Instance = func(string) spec.VRRPInstanceStatus {
			return spec.VRRPInstanceStatus{VRRPInstanceState: spec.VRRPInstanceState{ActiveRouter: "192.0.2.11"}}
		}

		p.Probe(t.Context(), spec.WitnessRequest{Endpoints: []netip.AddrPort{netip.MustParseAddrPort(to)}, Handshakes: 1, Control: true})
		if got := spec.Join(sent, " "); got != want {
			t.Errorf("for %s, it probed %q, want %q", to, got, want)
		}
	}
}
