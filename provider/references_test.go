package provider

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func namedScript(label, name, more string) string {
	return fmt.Sprintf(`
resource "lvs_check_script" %q {
  name    = %q
  command = ["/etc/lvs-agent/scripts/check"]
  %s
}
`, label, name, more)
}

func trackingInstance(script string) string {
	return vipObject("a", "members = "+bothMembers+"\ntrack_scripts = { ("+script+") = { weight = -60 } }", 100)
}

// missingReferences returns the text of the warnings about references in a director's status.
func (d *testDirector) missingReferences() (text string) {
	d.running()
	for _, w := range d.components.Status(d.t.Context()).AllWarnings() {
		if w.Code == spec.WarningMissingReference {
			text += w.Message
		}
	}
	return text
}

func wantReport(t *testing.T, output, want string) {
	t.Helper()
	if !strings.Contains(strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " "), want) {
		t.Errorf("%q is missing from:\n%s", want, output)
	}
}

func wantNoReferenceReport(t *testing.T, output string) {
	t.Helper()
	if strings.Contains(output, " in Use") || strings.Contains(output, "still used") {
		t.Errorf("false alarm:\n%s", output)
	}
}

func TestEveryReferenceToADeletedObjectIsReported(t *testing.T) {
	t.Parallel()
	const checked = `health_check = { script = { name = "old" } }`
	script, service := namedScript("c", "old", ""), followerConfig("")+"\n"
	instance := func(more string) string { return vipObject("a", "members = "+bothMembers+"\n"+more, 101) }

	for name, test := range map[string]struct{ target, referrer, want string }{
		"instance tracks script":  {script, trackingInstance(`"old"`), "VRRP instance a, so that tracker is frozen"},
		"instance tracks service": {service, instance("track_virtual_servers = { web = { weight = -60 } }"), "VRRP instance a"},
		"anycast tracks script":   {script, vipObject("x", `track_scripts = ["old"]`, 101), "anycast address x, so the route"},
		"anycast tracks service":  {service, vipObject("x", `track_virtual_servers = ["web"]`, 101), "anycast address x, so the address"},
		"check of a service":      {script, followerConfig(checked), "virtual server web, so that health check"},
		"check of a server": {script, service + `resource "lvs_real_server" "s" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.21"
  port           = 80
  ` + checked + "\n}", "real server"},
		"check in a group": {script, service + `resource "lvs_real_server_group" "g" {
  virtual_server = lvs_virtual_server.test.name
  servers        = { "192.0.2.21:80" = { ` + checked + " } }\n}", "real server"},
		"connection sync": {instance(""), `resource "lvs_ipvs_settings" "s" {
  connection_sync = { interface = "eth0", follow = "a" }
}`, "connection_sync, so no connections"},
		"peer": {rackPeer, `resource "lvs_anycast_address" "x" {
  name           = "x"
  addresses      = ["203.0.113.100"]
  peers          = ["rack"]
  directors      = ["d2"]
  withdraw_delay = "0s"
}`, "anycast address x, so that router"},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "instance tracks script" {
				testmark.Long(t)
			}
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			w := otherWorkspace(t, directors, test.target)
			w.must(t, "apply", "-auto-approve")
			w.run(t, test.target+test.referrer, "apply", "-auto-approve")

			want := "is still used by " + test.want
			wantReport(t, w.run(t, test.referrer, "plan", "-out=saved"), want)
			wantReport(t, w.must(t, "apply", "saved"), "was deleted, but "+want)
			if name != "peer" {
				wantReport(t, directors["d2"].missingReferences(), want)
			}

			w.run(t, test.target+test.referrer, "apply", "-auto-approve")
			wantNoReferenceReport(t, directors["d2"].missingReferences())
			wantNoReferenceReport(t, w.must(t, "destroy", "-auto-approve", "-parallelism=1"))
		})
	}
}

func TestChangeOfATrackedScriptIsReportedOnlyIfItFreezesTheTracker(t *testing.T) {
	t.Parallel()
	byName := trackingInstance("lvs_check_script.c.name")

	for name, test := range map[string]struct{ after, frozenOn string }{
		"renamed":                  {namedScript("c", "new", "") + byName, ""},
		"renamed, created first":   {namedScript("c", "new", createFirst) + byName, ""},
		"moved to a new resource":  {namedScript("other", "old", "") + trackingInstance(`"old"`), ""},
		"removed with its tracker": {vipObject("a", "members = "+bothMembers, 100), ""},
		"renamed under a literal":  {namedScript("c", "new", "") + trackingInstance(`"old"`), "d1 and d2"},
		"removed from a director":  {namedScript("c", "old", `directors = ["d1"]`) + byName, "d2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			w := otherWorkspace(t, directors, namedScript("c", "old", "")+byName)
			w.must(t, "apply", "-auto-approve")

			if test.frozenOn != "" {
				// The notes of a discarded plan must not hide the mistake.
				w.run(t, "", "plan")

				output := w.run(t, test.after, "apply", "-auto-approve")
				wantReport(t, output, "On "+test.frozenOn+": unless another resource takes it over, this plan deletes check script old")
				wantReport(t, output, "On "+test.frozenOn+": check script old was deleted")
				return
			}

			directors["d2"].setFault(func(http.ResponseWriter, *http.Request) bool {
				wantNoReferenceReport(t, directors["d2"].missingReferences())
				return false
			})
			wantNoReferenceReport(t, w.patient().run(t, test.after, "apply", "-auto-approve"))
		})
	}
}

func TestReferrerInAnotherStateIsReportedByTheApply(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := otherWorkspace(t, directors, vipObject("a", "members = "+bothMembers, 100))
	w.must(t, "apply", "-auto-approve")
	otherWorkspace(t, directors, followerConfig(`follow = "a"`)).must(t, "apply", "-auto-approve")

	const want = "is still used by virtual server web, so the service is not in the IPVS table"
	wantReport(t, w.must(t, "destroy", "-auto-approve"), want)
	wantReport(t, directors["d1"].missingReferences(), want)
}

// rejectPuts fails each PUT of an object that is not a dry run.
func rejectPuts(w http.ResponseWriter, r *http.Request) bool {
	full := failRequests(http.MethodPut, http.StatusInsufficientStorage, `{"status":507,"detail":"the disk is full"}`)
	return !r.URL.Query().Has("dry_run") && full(w, r)
}

func TestFailedRenameReportsTheFrozenTracker(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	byName := trackingInstance("lvs_check_script.c.name")
	w := otherWorkspace(t, directors, namedScript("c", "old", "")+byName)
	w.must(t, "apply", "-auto-approve")

	directors["d2"].setFault(rejectPuts)
	w.write(t, "resource.tf", namedScript("c", "new", "")+byName)
	output, _ := w.terraform(t, "apply", "-auto-approve")

	wantReport(t, output, "On d1 and d2: check script old was deleted, but is still used by VRRP instance a")

	t.Run("status stops waiting for the planned update", func(t *testing.T) {
		testmark.Long(t)
		deadline := time.Now().Add(10 * time.Second)
		for directors["d1"].missingReferences() == "" && time.Now().Before(deadline) {
			time.Sleep(100 * time.Millisecond)
		}
		wantReport(t, directors["d1"].missingReferences(), "check script old does not exist")

		// Plans repeat the warning until an apply completes the rename.
		directors["d2"].setFault(nil)
		wantReport(t, w.must(t, "plan"), "check script old does not exist")
		w.must(t, "apply", "-auto-approve")
		wantNoReferenceReport(t, w.must(t, "plan"))
	})
}
