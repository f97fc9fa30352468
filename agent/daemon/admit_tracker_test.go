package daemon

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailingTrackerShowsInADryRunAndCanBePermitted(t *testing.T) {
	t.Parallel()
	anycastTracking := func(scripts ...string) write {
		return newWrite("anycast-addresses/any", spec.AnycastAddress{
			Addresses:           []netip.Addr{netip.MustParseAddr("198.51.100.1")},
			AdvertiseBy:         spec.AdvertiseByKernelRoute,
			TrackVirtualServers: []string{"web"},
			TrackScripts:        scripts,
		})
	}

	for name, c := range map[string]struct {
		setup []write
		write write
	}{
		"stricter script": {
			setup: []write{putScript("pass"), putInstance(trackingScript)},
			write: putScript("fail"),
		},
		"new tracker": {
			setup: []write{putScript("fail")},
			write: putInstance(trackingScript),
		},
		"new interface": {
			write: putInstance(trackingInterface("eth0", spec.Track{Inverse: true})),
		},
		"anycast": {
			setup: []write{putScript("fail"), anycastTracking()},
			write: anycastTracking("gate"),
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t, c.setup...)
				dryRun := a.request(http.MethodPut, c.write.dryRun(), verified)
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
		a := newServingAgent(t, putScript("pass"), putInstance(trackingScript))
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
