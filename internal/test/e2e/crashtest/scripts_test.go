package crashtest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// Programs of an agent that was killed die with it, daemons included. The next agent delivers the notifications that were
// still pending, in order.
func TestKilledAgentLeavesNoProgramAndTheNextDeliversItsHooks(t *testing.T) {
	testmark.Long(t)
	scripts := t.TempDir()
	for _, dir := range []string{scripts, filepath.Dir(scripts)} {
		if err := os.Chmod(dir, 0o755); err != nil { // scripts run as another user
			t.Fatal(err)
		}
	}
	in := func(name string) string { return filepath.Join(scripts, name) }
	write := func(name, body string) string {
		if err := os.WriteFile(in(name), []byte("#!/bin/sh\n"+body), 0o755); err != nil {
			t.Fatal(err)
		}
		return in(name)
	}
	if err := os.WriteFile(in("notified"), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(in("notified"), 0o666); err != nil { // whatever the umask
		t.Fatal(err)
	}
	hook := write("hook",
		fmt.Sprintf("while [ ! -e %s ]; do sleep 0.1; done\necho $LVS_REVISION >>%s\n", in("go"), in("notified")))
	up := write("up", fmt.Sprintf("[ ! -e %s ]\n", in("down")))
	daemon := write("daemon", "sh -c 'setsid sleep 4242 &'\nsleep 4243\n")

	d := installWith(t, t.TempDir(), fmt.Sprintf("scripts {\n  directory = %q\n  user = \"nobody\"\n}\n", scripts))
	d.MustStart(t)
	put := func(path, body string) {
		t.Helper()
		if status, response := call(t, d, http.MethodPut, path, body); status != http.StatusCreated {
			t.Fatal(status, response)
		}
	}
	put("/v1/check-scripts/daemon", fmt.Sprintf(`{"command":[%q],"interval":"1h"}`, daemon))
	put("/v1/check-scripts/up", fmt.Sprintf(`{"command":[%q],"interval":"1s"}`, up))
	put("/v1/vrrp-instances/web",
		fmt.Sprintf(
			`{"virtual_router_id":51,"interface":"eth0","advertisement_interval":"20ms",
		"virtual_addresses":["192.0.2.100/24"],
		"track_scripts":{"up":{}},"notify":{"log":{"command":[%q],"timeout":"5m"}}}`, hook))
	for n := range 3 { // each time active, then fault
		lab.Eventually(t, "the instance is active", func() bool { return state(t, d) == spec.InstanceActive })
		if err := os.WriteFile(in("down"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		lab.Eventually(t, "the instance has failed", func() bool { return state(t, d) == spec.InstanceFault })
		lab.Eventually(t, "notifications are pending", func() bool { return pendingNotifications(t, d) >= 2*n+2 })
		if err := os.Remove(in("down")); err != nil {
			t.Fatal(err)
		}
	}
	lab.Eventually(t, "all programs run", func() bool {
		return running("sleep\x004242") && running("sleep\x004243") && running(hook)
	})
	pending := pendingNotifications(t, d)

	if err := d.Kill(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "no program is left", func() bool {
		return !running("sleep\x004242") && !running("sleep\x004243") && !running(hook)
	})
	d.MustStart(t)
	if err := os.WriteFile(in("go"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, fmt.Sprintf("the hook has had the %d pending notifications", pending), func() bool {
		return len(notified(t, in("notified"))) >= pending
	})
	for i, revisions := 1, notified(t, in("notified")); i < len(revisions); i++ {
		if revisions[i] <= revisions[i-1] {
			t.Errorf("the hook was notified of the revisions %v", revisions)
		}
	}
}

func status(t *testing.T, d *director.Director) spec.Status {
	t.Helper()
	_, response := call(t, d, http.MethodGet, "/v1/status", "")
	var s spec.Status
	if err := spec.DecodeAnswer(strings.NewReader(response), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

// pendingNotifications returns how many notifications the hook has not had yet.
func pendingNotifications(t *testing.T, d *director.Director) int {
	t.Helper()
	return status(t, d).Hooks[spec.HookID{Kind: spec.KindVRRPInstance, Object: "web", Name: "log"}.String()].Waiting
}

func state(t *testing.T, d *director.Director) spec.InstanceState {
	t.Helper()
	return status(t, d).VRRPInstances["web"].State
}

// running reports whether the command line of a process contains words. A NUL terminates each argument there.
func running(words string) bool {
	processes, _ := os.ReadDir("/proc")
	for _, p := range processes {
		if line, err := os.ReadFile("/proc/" + p.Name() + "/cmdline"); err == nil &&
			strings.Contains(string(line), words) {
			return true
		}
	}
	return false
}

// notified returns the revisions of the notifications that the hook has had.
func notified(t *testing.T, path string) (revisions []int) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for word := range strings.FieldsSeq(string(text)) {
		revision, err := strconv.Atoi(word)
		if err != nil {
			t.Fatal(err)
		}
		revisions = append(revisions, revision)
	}
	return revisions
}
