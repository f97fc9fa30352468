package doctor

import (
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director has a server with forwarding method nat, on a host with forwarding disabled.
func director(warnings ...spec.Warning) *Director {
	nat := spec.DefaultVirtualServer()
	nat.ForwardingMethod = spec.NAT
	d := &Director{Desired: spec.Desired{VirtualServers: map[string]spec.VirtualServer{"web": nat}, RealServers: spec.Servers[spec.RealServer]{}}}
	for _, address := range []string{"192.0.2.22:80", "192.0.2.21:80"} {
		d.Desired.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(address)}, spec.RealServer{})
	}
	d.Status.IPVSSettings.Sysctls = map[string]int{"net.ipv4.ip_forward": 0}
	d.Status.Unforwarded = []spec.UnforwardedServer{{VirtualServer: "web", Address: netip.MustParseAddrPort("192.0.2.21:80")}}
	d.Status.WarningFields = spec.Warnings(warnings).Fields()
	return d
}

func TestAgentWarningsAreNotDuplicated(t *testing.T) {
	t.Parallel()
	first := HostWarnings(director())
	if len(first) != 1 || !strings.Contains(first[0].Message, "web/192.0.2.21:80") {
		t.Fatalf("the warnings are %q, want one that names the first server", first)
	}
	if again := HostWarnings(director(first...)); again != nil {
		t.Errorf("a director that has the warning gets %q", again)
	}

	// The command has the agent's warnings from its status.
	var found []string
	for _, f := range examine(t.Context(), director(append(first, spec.Warning{Code: "new", Message: "something else"})...).prepare(t.Context()),
		[]Cause{forwardingOff(), otherWarning()}).Findings {
		found = append(found, f.Name+" "+f.String())
	}
	if diff := cmp.Diff([]string{"forwarding_off " + first[0].String(), "warning lvs-agent: something else"}, found); diff != "" {
		t.Errorf("findings (-want +got):\n%s", diff)
	}
}

func TestWarningsOfTheAgentAreMatchedByCodeAndObject(t *testing.T) {
	t.Parallel()
	d := director()
	reworded := HostWarnings(d)[0]
	similar := reworded
	reworded.Message, reworded.Fix = "other words", ""
	similar.Code = spec.WarningReloadFailed
	d.Status.WarningFields = spec.Warnings{reworded, similar}.Fields()
	var found []string
	for _, f := range examine(t.Context(), d.prepare(t.Context()), []Cause{forwardingOff(), otherWarning()}).Findings {
		found = append(found, f.Name+" "+string(f.Code))
	}
	if diff := cmp.Diff([]string{"forwarding_off forwarding_off", "warning reload_failed"}, found); diff != "" {
		t.Errorf("findings (-want +got):\n%s", diff)
	}
}

func TestPerDirectorCommandsAreNotDifferences(t *testing.T) {
	t.Parallel()
	with := func(argument string, timeout spec.Duration) spec.Desired {
		command := []string{"/x", argument}
		return spec.Desired{
			CheckScripts:   map[string]spec.CheckScript{"own": {Command: command, Timeout: timeout}},
			VirtualServers: map[string]spec.VirtualServer{"web": {Notify: map[string]spec.Hook{"own": {Command: command, Timeout: timeout}}}},
		}
	}

	if diffs := differences(with("d1", 1), with("d2", 1)); diffs != nil {
		t.Errorf("commands count as differences: %q", diffs)
	}
	if diff := cmp.Diff([]string{"virtual server web", "check script own"}, differences(with("d1", 1), with("d2", 2))); diff != "" {
		t.Error(diff)
	}
}

func TestPerDirectorSettingsAreNotDifferences(t *testing.T) {
	t.Parallel()
	type settings struct {
		iface          string
		priority, vrid int
		forward        bool
	}
	of := func(s settings) spec.Desired {
		instance := spec.DefaultVRRPInstance()
		instance.Interface = s.iface
		instance.Priority = s.priority
		instance.VirtualRouterID = s.vrid
		return spec.Desired{
			VRRPInstances: map[string]spec.VRRPInstance{"web": instance},
			IPVSSettings: &spec.IPVSSettings{
				ConnectionSync: &spec.ConnectionSync{Interface: s.iface},
				Sysctls:        &spec.IPVSSysctls{IPForward: &s.forward},
			},
		}
	}

	here := of(settings{iface: "eth0", priority: 150, vrid: 51, forward: true})
	matching := of(settings{iface: "ens3", priority: 100, vrid: 51, forward: true})
	differing := of(settings{iface: "eth0", priority: 150, vrid: 52, forward: false})

	if diffs := differences(here, matching); diffs != nil {
		t.Errorf("another interface and priority are %q", diffs)
	}
	if diff := cmp.Diff([]string{"VRRP instance web", "IPVS settings"}, differences(here, differing)); diff != "" {
		t.Errorf("differences (-want +got):\n%s", diff)
	}
}

func TestOnlyTheDropInThatDoctorAdvisedIsToBeDeleted(t *testing.T) {
	t.Parallel()
	const network, keeps = "etc/systemd/network/10-eth0.network", "[Network]\nKeepConfiguration=static\n"
	const dropIn = network + ".d/lvs-agent.conf"
	for name, tt := range map[string]struct {
		file, text string
		deleted    bool
	}{
		"no drop-in":             {network, "[Match]\nName=eth0\n", false},
		"the drop-in":            {dropIn, keeps, true},
		"the operator's own":     {network + ".d/other.conf", keeps, false},
		"the drop-in, rewritten": {dropIn, "[Network]\nKeepConfiguration=dhcp\n", false},
	} {
		root := t.TempDir()
		write(t, filepath.Join(root, tt.file), tt.text)
		found, err := findNetworkdDropIns(root)
		if err != nil {
			t.Fatal(err)
		}

		var got, want []string
		for _, w := range found {
			_, commands := w.Parts()
			got = append(got, commands...)
		}
		if tt.deleted {
			want = []string{"rm '" + filepath.Join(root, tt.file) + "'"}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: commands (-want +got):\n%s", name, diff)
		}
	}
}

func TestInterfacesOfNetworkManagerAreDetected(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	write(t, filepath.Join(root, "run/NetworkManager/devices/2"), "[device]\nmanaged=true\n")
	write(t, filepath.Join(root, "run/NetworkManager/devices/3"), "[device]\nmanaged=false\n")
	if !networkManagerHas(root, 2) || networkManagerHas(root, 3) || networkManagerHas(root, 4) {
		t.Error("NetworkManager has 2 alone")
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestAgentAdviceIsNotAFinding(t *testing.T) {
	t.Parallel()
	d := director()
	d.Serving = &spec.Serving{Advice: spec.Warnings{{Code: spec.WarningNotRedundant, Object: spec.KindVRRPInstance.Named("web")}}}
	report := examine(t.Context(), d, []Cause{notServed(), servingAdvice()})
	if len(report.Findings) > 0 || len(report.Advice) != 1 || report.Advice[0].Where != "VRRP instance web" {
		t.Errorf("%+v, want only advice about the instance", report)
	}
}
