package serving_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// A question mark follows a line that needs the operator's decision.
func TestUnmetDecidesOnlyWhatIsSafe(t *testing.T) {
	const (
		tracked = `"track_scripts":{"s":{"weight":-60}}`
		yield   = `yield_on = ["service", "network"]`
		unknown = `proves_service = true? service_ports = [PORT]? ` + yield + `? drain_timeout = "0s"?`
	)
	for name, test := range map[string]struct{ script, instance, want string }{
		"a proxy's process":    {`"process":"haproxy"`, tracked, `proves_service = true service_ports = [PORT]? ` + yield + ` drain_timeout = "5m"`},
		"a proxy's port":       {`"tcp":{"port":443}`, tracked, yield + ` drain_timeout = "5m"`},
		"an address owner":     {`"tcp":{"port":443}`, tracked + `,"priority":255`, `drain_timeout = "5m"`},
		"an unknown script":    {`"command":["/bin/check"]`, tracked, unknown},
		"a database's process": {`"process":"mysqld"`, tracked, unknown},
		"a database's port":    {`"tcp":{"port":5432}`, tracked, yield + `? drain_timeout = "0s"?`},
		"another fact":         {`"tcp":{"port":5432}`, tracked + `,"yield_on":["superseded"],"drain_timeout":"0s"`, `yield_on = ["superseded", "service", "network"]?`},
		"a maintenance file":   {`"file":"/etc/down"`, tracked, "no_tracker?"},
		"a maintenance script": {`"command":["/bin/check"]`, `"track_scripts":{"s":{"proves_service":false}}`, "no_tracker?"},
		"a possible gateway":   {`"ping":{"address":"192.0.2.1"}`, tracked, "no_tracker?"},
		"a protected gateway":  {`"ping":{"address":"192.0.2.1"}`, tracked + `,"yield_on":["network"]`, ""},
	} {
		d := spec.Desired{
			VRRPInstances: map[string]spec.VRRPInstance{"vi": st.Decode[spec.VRRPInstance](test.instance)},
			CheckScripts:  map[string]spec.CheckScript{"s": st.Decode[spec.CheckScript](test.script)},
		}

		var lines []string
		for _, r := range serving.Unmet(d, "vi") {
			line := r.Line()
			if r.Attribute == "" {
				line = string(r.Code)
			}
			if r.Decision != "" {
				line += "?"
			}
			lines = append(lines, line)
		}
		if got := strings.Join(lines, " "); got != test.want {
			t.Errorf("%s:\n got %s\nwant %s", name, got, test.want)
		}
	}
}

func TestUnmetRequirementsOfVirtualServers(t *testing.T) {
	t.Parallel()
	type codes = []spec.WarningCode
	const sync, reuse = spec.WarningNoConnectionSync, spec.WarningPortReuse
	const mark = `"firewall_mark":1`

	for name, c := range map[string]struct {
		web      spec.VirtualServer
		settings spec.IPVSSettings
		want     codes
	}{
		"TCP":                       {web: st.Service(), want: codes{sync, reuse}},
		"UDP":                       {web: st.Service(`"protocol":"udp"`), want: codes{reuse}},
		"one packet":                {web: st.Service(`"protocol":"udp","one_packet":true`)},
		"recommended":               {web: st.Service(`"recommended":true`)},
		"another VIP":               {web: st.Service(`"address":"192.0.2.101"`)},
		"mark":                      {web: st.Decode[spec.VirtualServer](mark), want: codes{sync, reuse}},
		"mark that follows it":      {web: st.Decode[spec.VirtualServer](mark, `"follow":"vi"`), want: codes{sync, reuse}},
		"mark that follows another": {web: st.Decode[spec.VirtualServer](mark, `"follow":"other"`)},
		"sync daemon":               {st.Service(), spec.IPVSSettings{ConnectionSync: &spec.ConnectionSync{}}, codes{reuse}},
		"other sysctls":             {st.Service(), spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{}}, codes{sync, reuse}},
		"expiry is set":             {st.Service(), spec.IPVSSettings{Sysctls: &spec.IPVSSysctls{ExpireNodestConn: new(true)}}, codes{sync}},
	} {
		d := st.With(spec.Desired{}, st.Instance("vi", 100))
		d.VirtualServers, d.IPVSSettings = map[string]spec.VirtualServer{"web": c.web}, &c.settings

		var got codes
		for _, r := range serving.Unmet(d, "vi") {
			got = append(got, r.Code)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestFixOfARequirementNamesTheLineAndItsPlace(t *testing.T) {
	t.Parallel()
	const instance, service = serving.InstanceResource, serving.ServiceResource

	for r, want := range map[serving.Requirement]string{
		{Decision: "add a check"}:                                             "add a check",
		{Resource: instance, Attribute: "a", Value: "1"}:                      "set a = 1 in lvs_vrrp_instance",
		{Resource: instance, Attribute: "a", Value: "1", Decision: "if safe"}: "set a = 1 in lvs_vrrp_instance, if safe",
		{Resource: instance, Tracker: "db", Attribute: "a", Value: "1"}:       "set a = 1 in the entry db of track_scripts",
		{Resource: service, Attribute: "a", Value: "1"}:                       "set a = 1 in each lvs_virtual_server on the VIPs",
	} {
		if got := r.Fix(); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
