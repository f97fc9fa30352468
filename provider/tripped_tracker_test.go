package provider

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tripsOn rejects writes of a check script as a director does on which it would fail.
func tripsOn(script string) func(http.ResponseWriter, *http.Request) bool {
	return func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.HasSuffix(r.URL.Path, "/check-scripts/"+script) || r.Header.Get("Verify-Change") == "" || r.Header.Get("Trackers-May-Fail") != "" {
			return false
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusConflict)
		_, _ = fmt.Fprintf(w, `{"type":%q,"title":"Conflict","status":409,"detail":"exit-status-22","trips_tracker":true}`, spec.ProblemRegression)
		return true
	}
}

func TestStricterCheckNeedsOneDirectorThatPasses(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	d1, d2, version := directors["d1"], directors["d2"], 0
	config := func() string {
		version++
		return vipObject("a", "members = { d1 = { priority = 150 }, d2 = { priority = 100 } }\n"+
			"track_scripts = { for s in lvs_check_script.all : s.name => {} }", 100) + fmt.Sprintf(`
resource "lvs_check_script" "all" {
  for_each = toset(["one", "two"])
  name     = each.key
  command  = ["/etc/lvs-agent/scripts/check", "%d"]
}`, version)
	}
	w := otherWorkspace(t, directors, config())
	w.must(t, "apply", "-auto-approve")
	d1.setState("a", spec.InstanceActive)
	for _, c := range []struct {
		name, failsOnD1, failsOnD2 string
		d2                         spec.InstanceState
		accepted                   bool
	}{
		{"fails on the active director", "one", "none", spec.InstanceBackup, true},
		{"fails on the backup", "none", "one", spec.InstanceBackup, true},
		{"fails on both", "one", "one", spec.InstanceBackup, false},
		{"each fails on another director", "one", "two", spec.InstanceBackup, false},
		{"the other director is in fault", "one", "none", spec.InstanceFault, false},
	} {
		d1.setFault(tripsOn(c.failsOnD1))
		d2.setFault(tripsOn(c.failsOnD2))
		d2.setState("a", c.d2)
		w.write(t, "resource.tf", config())
		if output, code := w.terraform(t, "apply", "-auto-approve"); (code == 0) != c.accepted || !strings.Contains(output, "exit-status-22") {
			t.Errorf("%s: exit status %d:\n%s", c.name, code, output)
		}
	}
}
