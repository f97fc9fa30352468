package serving_test

import (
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
