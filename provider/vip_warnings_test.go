package provider

import (
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestReadReportsOnlyALastingSplitBrain(t *testing.T) {
	t.Parallel()
	for later, want := range map[spec.InstanceState]bool{spec.InstanceActive: true, spec.InstanceBackup: false} {
		directors := newDirectors(t, "d1", "d2")
		for _, d := range directors {
			d.change(spec.KindVRRPInstance, "web", objectCases()["vrrp instance"].changed)
			d.setState("web", spec.InstanceActive)
		}

		var reads atomic.Int32
		directors["d1"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
			if strings.HasSuffix(r.URL.Path, "/snapshot") && reads.Add(1) == 2 {
				directors["d1"].setState("web", later)
			}
			return false
		})

		output := strings.Join(readWarnings(t, directors, "lvs_vrrp_instance", "web"), "; ")
		if strings.Contains(output, "is active on d1") != want {
			t.Errorf("d1 is then %s, and the warnings are %q", later, output)
		}
	}
}

func TestApplyWarnsOfAVIPWithoutAPossibleHolder(t *testing.T) {
	t.Parallel()
	for onD2, want := range map[spec.TrackerResult]bool{spec.TrackerStandby: true, spec.TrackerPending: false} {
		directors := newDirectors(t, "d1", "d2")
		for name, result := range map[string]spec.TrackerResult{"d1": spec.TrackerFailing, "d2": onD2} {
			directors[name].reportInstance("a", func(s *spec.VRRPInstanceStatus) {
				s.State = spec.InstanceFault
				s.Trackers = []spec.TrackerStatus{{Kind: spec.TrackerScript, Name: "db", Result: result}}
			})
		}

		w := otherWorkspace(t, directors, vipObject("a", "members = { d1 = { priority = 150 }, d2 = { priority = 100 } }\n"+
			"track_scripts = { (lvs_check_script.db.name) = {} }", 100)+`
resource "lvs_check_script" "db" {
  name    = "db"
  command = ["/etc/lvs-agent/scripts/check"]
}`)
		if output := w.must(t, "apply", "-auto-approve"); strings.Contains(output, "a Cannot Be Active on Any Director") != want {
			t.Errorf("the script is %s on d2:\n%s", onD2, output)
		}
	}
}
