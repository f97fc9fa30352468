package spec_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func pointers(errs spec.FieldErrors) string {
	var all []string
	for _, e := range errs {
		all = append(all, e.Pointer)
	}
	return strings.Join(all, " ")
}

func TestBuiltInCheckScriptsAreValidated(t *testing.T) {
	t.Parallel()
	for options, want := range map[string]string{
		`"http":{"port":8404},"tcp":{"port":443}`: "",
		`"http":{}`:                                          "/http/port",
		`"http":{"port":80,"path":"x"}`:                      "/http/path",
		`"ping":{}`:                                          "/ping/address",
		`"tcp":{"port":80},"command":["/x"]`:                 "/tcp",
		`"tcp":{"port":80},"unit":"a.service"`:               "/unit",
		`"unit":"postgresql@15-main.service"`:                "",
		`"unit":"haproxy"`:                                   "/unit",
		`"unit":"getty@.service"`:                            "/unit",
		`"unit":"a b.service"`:                               "/unit",
		`"unit":".service"`:                                  "/unit",
		`"unit":"a.service","process":"a"`:                   "/unit",
		`"redis":{"port":6379}`:                              "",
		`"redis":{"port":6379,"database":"1"}`:               "/redis/database",
		`"mysql":{"port":3306}`:                              "/mysql/user",
		`"postgresql":{"port":1,"user":"a","role":"master"}`: "/postgresql/role",
	} {
		v := st.Decode[spec.CheckScript](options)
		if got := v.Validate(); pointers(got) != want {
			t.Errorf("%s: %v, want errors at %q", options, got, want)
		}
	}
}

func TestProbeOfTheOwnVIPIsRejectedInEitherOrder(t *testing.T) {
	t.Parallel()
	instance := st.Instance("vi", 100, `"track_scripts":{"s":{}}`)
	for address, want := range map[string]int{"192.0.2.100": 1, "192.0.2.1": 0} {
		script := st.Decode[spec.CheckScript](`"tcp":{"port":80,"address":"` + address + `"}`)
		d := st.State(instance, spec.Change{Kind: spec.KindCheckScript, Key: "s", Value: script})
		if a, b := d.FitCheckScript("s", script).Conflicts, d.FitVRRPInstance("vi", d.VRRPInstances["vi"]).Conflicts; len(a) != want || len(b) != want {
			t.Errorf("%s: %v and %v, want %d each", address, a, b, want)
		}
	}
}

func TestServicePorts(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ instance, script, want string }{
		{`"service_ports":["443","53/udp"]`, `"tcp":{"port":80}`, "[{tcp 443} {udp 53}]"},
		{`"track_scripts":{"s":{}}`, `"tcp":{"port":6443},"udp":{"port":53}`, "[{tcp 6443} {udp 53}]"},
		{`"track_scripts":{"s":{}}`, `"dns":{"port":53,"name":"a.test"}`, "[{udp 53}]"},
		{`"track_scripts":{"s":{}}`, `"http":{"port":80}`, "[{tcp 80}]"},
		{`"track_scripts":{"s":{}}`, `"http":{"port":8404}`, "[]"},
		{`"track_scripts":{"s":{}}`, `"tcp":{"port":22,"address":"192.0.2.1"}`, "[]"},
		{`"track_scripts":{"s":{"proves_service":false}}`, `"tcp":{"port":80}`, "[]"},
	} {
		d := st.State(st.Instance("vi", 100, c.instance), spec.Change{Kind: spec.KindCheckScript, Key: "s", Value: st.Decode[spec.CheckScript](c.script)})
		if got := fmt.Sprint(d.ServicePortsOf("vi")); got != c.want {
			t.Errorf("%s with %s: %s, want %s", c.instance, c.script, got, c.want)
		}
	}
	v := st.State(st.Instance("vi", 100)).VRRPInstances["vi"]
	v.ServicePorts = []string{"80", "0", "080", "65536", "53/icmp", "http"}
	if got := pointers(v.Validate()); got != "/service_ports/1 /service_ports/2 /service_ports/3 /service_ports/4 /service_ports/5" {
		t.Errorf("errors at %s", got)
	}
}

func TestPeerInAnotherSubnetNeedsAMinimumTTL(t *testing.T) {
	t.Parallel()
	subnets := []netip.Prefix{netip.MustParsePrefix("10.0.1.11/24")}
	for options, want := range map[string]int{
		`"unicast_peers":["10.0.1.12"]`:                           0,
		`"unicast_peers":["10.0.1.12","10.0.2.12"]`:               1,
		`"unicast_peers":["10.0.2.12"],"unicast_minimum_ttl":254`: 0,
	} {
		v := st.Decode[spec.VRRPInstance](options)
		if got := v.RoutedPeerWarnings(subnets); len(got) != want {
			t.Errorf("%s: %v", options, got)
		}
	}
}

func TestRoleCheckExcludesFailOpen(t *testing.T) {
	t.Parallel()
	v := st.Service(`"health_check":{"redis":{"role":"primary"}},"fail_open":{}`)
	if got := pointers(v.Validate()); got != "/health_check" {
		t.Errorf("errors at %q", got)
	}
}
