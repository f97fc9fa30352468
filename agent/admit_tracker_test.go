package agent

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailingTrackerShowsInADryRunAndCanBePermitted(t *testing.T) {
	t.Parallel()
	anycast := func(more string) write {
		return write{"anycast-addresses/any", `{"addresses":["198.51.100.1"],"advertise_by":"kernel_route","withdraw_delay":"0s",` +
			`"track_virtual_servers":["web"]` + more + "}"}
	}
	for name, c := range map[string]struct {
		setup []write
		write write
	}{
		"stricter script": {[]write{putScript("pass"), putInstance(100, "eth0", tracksGate)}, putScript("fail")},
		"new tracker":     {[]write{putScript("fail")}, putInstance(100, "eth0", tracksGate)},
		"new interface":   {nil, putInstance(100, "eth0", `,"track_interfaces":{"eth0":{"inverse":true}}`)},
		"anycast":         {[]write{putScript("fail"), anycast("")}, anycast(`,"track_scripts":["gate"]`)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t, c.setup...)
				dryRun := a.request(http.MethodPut, write{c.write.path + "?dry_run=true", c.write.body}, true)
				if !strings.Contains(dryRun.Body.String(), `"trips_tracker":true`) {
					t.Errorf("dry run: %s", dryRun.Body)
				}
				r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/v1/"+c.write.path, strings.NewReader(c.write.body))
				r.Header.Set("Verify-Change", "true")
				r.Header.Set("Trackers-May-Fail", "true")
				response := httptest.NewRecorder()
				if a.routes().ServeHTTP(response, r); response.Code != http.StatusOK {
					t.Errorf("permitted write: %s", response.Body)
				}
			})
		})
	}
}

func TestDryRunOfAReaderRunsNoScript(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putScript("pass"), putInstance(100, "eth0", tracksGate))
		w := trial.Write{Kind: spec.KindCheckScript, Key: "gate", DryRun: true, Verify: true, Preview: func(d spec.Desired) (spec.Desired, error) {
			script := d.CheckScripts["gate"]
			script.Command = []string{"fail"}
			return d.With(spec.Change{Kind: spec.KindCheckScript, Key: "gate", Value: script})
		}}
		for _, w.MayRunScripts = range []bool{false, true} {
			if _, err := a.admitter.Admit(t.Context(), w); (err != nil) != w.MayRunScripts {
				t.Errorf("may run scripts: %t; error: %v", w.MayRunScripts, err)
			}
		}
	})
}
