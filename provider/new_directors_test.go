package provider

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
)

const serviceOnNewHosts = `
terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
}
resource "lvs_real_server" "test" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.21"
  port           = 80
}
`

// bootsAfter drops more requests than the plans send, once the condition holds.
func (d *testDirector) bootsAfter(created func() bool) {
	var dropped atomic.Int32
	d.setFault(func(w http.ResponseWriter, r *http.Request) bool {
		return created() && dropped.Add(1) <= 12 && hangUp(w, r)
	})
}

func (w workspace) wantError(t *testing.T, want string, arguments ...string) {
	t.Helper()
	if output, status := w.terraform(t, arguments...); status != 1 || !strings.Contains(strings.Join(strings.Fields(output), " "), want) {
		t.Errorf("terraform %v exited with %d, want the error %q:\n%s", arguments, status, want, output)
	}
}

func TestApplyWaitsOnlyForNewDirectors(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "", "")
	directors["d2"].setFault(hangUp)
	w.write(t, "main.tf", providerBlock(directors)+serviceOnNewHosts)
	w.wantError(t, "wait_for_directors", "plan")

	w.write(t, "main.tf", providerBlock(directors, `wait_for_directors = "2s"`)+serviceOnNewHosts)
	w.wantError(t, "s: its API port is open, but requests fail. director d2", "apply", "-auto-approve")
	wantEmpty(t, directors)

	directors["d2"].bootsAfter(func() bool { return true })
	w.write(t, "main.tf", providerBlock(directors, `wait_for_directors = "1m"`)+serviceOnNewHosts)
	w.must(t, "apply", "-auto-approve")
	w.must(t, "plan", "-detailed-exitcode")

	directors["d2"].setFault(hangUp)
	w.wantError(t, "Unable to Read", "plan")
}

func TestFixDuringAnOutageDoesNotWaitForTheFailedDirector(t *testing.T) {
	t.Parallel()
	w := terraformWorkspace(t, "", "")
	w.env = append(w.env, "LVS_WAIT_FOR_DIRECTORS=1s", "LVS_ON_UNREACHABLE=warn")
	_, d2, block := agents(t)
	w.write(t, "main.tf", block+serviceOnNewHosts)
	w.must(t, "apply", "-auto-approve")
	d2.stop()
	w.write(t, "script.tf", goodScript)
	w.must(t, "apply", "-auto-approve") // a wait would end in an error
}

func TestReplacedHostIsConfiguredByTheSameApply(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	replacement := newDirectors(t, "d1")["d1"]
	w := terraformWorkspace(t, "", "")
	w.write(t, "main.tf", fmt.Sprintf(`
resource "terraform_data" "vm" {
  count = 2
  provisioner "local-exec" {
    when    = destroy
    command = "touch destroyed"
  }
}
provider "lvs" {
  directors = {
    d1 = { endpoint = %q, host_id = terraform_data.vm[0].id }
    d2 = { endpoint = %q, host_id = terraform_data.vm[1].id }
  }
}`, directors["d1"].url, directors["d2"].url)+serviceOnNewHosts)
	w.must(t, "apply", "-auto-approve")

	destroyed := func() bool { _, err := os.Stat(filepath.Join(w.dir, "destroyed")); return err == nil }
	replacement.bootsAfter(destroyed)
	directors["d1"].setFault(func(w http.ResponseWriter, r *http.Request) bool {
		if !destroyed() {
			return false
		}
		replacement.ServeHTTP(w, r)
		return true
	})
	const first, second = "-replace=terraform_data.vm[0]", "-replace=terraform_data.vm[1]"
	w.must(t, "apply", "-auto-approve", first)
	if got := replacement.store.Desired(); got.RealServers.Count() != 1 {
		t.Errorf("the new host has %+v", got)
	}
	w.must(t, "plan", "-detailed-exitcode")

	// After a timeout, the next apply resumes the wait.
	replacement.setFault(hangUp)
	impatient := workspace{dir: w.dir, env: append(slices.Clone(w.env), "LVS_WAIT_FOR_DIRECTORS=1s")}
	impatient.wantError(t, "Director d1 is not ready", "apply", "-auto-approve", first)
	replacement.bootsAfter(destroyed)
	w.must(t, "apply", "-auto-approve")

	w.wantError(t, "The host_id of d1 and d2 changes", "plan", first, second)
	directors["d2"].setFault(hangUp)
	w.must(t, "plan", second)
	w.env = append(w.env, "LVS_ON_UNREACHABLE=warn")
	w.wantError(t, "The host_id of d1 changes", "plan", first)
	directors["d1"].setFault(hangUp)
	w.must(t, "plan", first, second)
}
