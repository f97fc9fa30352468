package provider

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// startServing starts two directors and applies a service with two servers, whose connections do not end.
func startServing(t *testing.T, is layout) (map[string]*testDirector, workspace) {
	t.Helper()
	return startServingIn(t, quickWorkspace, is)
}

func startServingIn(t *testing.T, open workspaceFunc, is layout) (map[string]*testDirector, workspace) {
	t.Helper()
	directors := newDirectors(t, "d1", "d2")
	w := open(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	w.write(t, "resource.tf", is.hcl())
	w.must(t, "apply", "-auto-approve")
	for _, d := range directors {
		d.busy.Store(true)
	}
	return directors, w
}

func twoServers() layout { return layout{service: "web", form: "for_each", servers: []int{21, 22}} }

// wantBothServing fails the test unless both servers serve on each director.
func wantBothServing(t *testing.T, when string, directors map[string]*testDirector) {
	t.Helper()
	for name, d := range directors {
		if is := d.store.Desired(); is.RealServers.Count() != 2 || is.Drains.Count() != 0 {
			t.Fatalf("%s, %s has %d servers and %d drains", when, name, is.RealServers.Count(), is.Drains.Count())
		}
	}
}

// wantEmpty fails the test unless the directors are empty.
func wantEmpty(t *testing.T, directors map[string]*testDirector) {
	t.Helper()
	for name, d := range directors {
		if is := d.store.Desired(); len(is.VirtualServers)+is.RealServers.Count()+is.Drains.Count() != 0 {
			t.Errorf("%s has after the destroy: %+v", name, is)
		}
	}
}

// endConnections makes connections close immediately.
func endConnections(directors map[string]*testDirector) {
	for _, d := range directors {
		d.busy.Store(false)
	}
}

// forgetOwners removes the owners from directors and state, as a version without owners left them.
func forgetOwners(t *testing.T, directors map[string]*testDirector, w workspace) {
	t.Helper()
	for _, d := range directors {
		if _, err := d.store.Update(func(is spec.Desired) (changes []spec.Change, _ error) {
			for scope, all := range is.Ownerships {
				for rest := range all {
					changes = append(changes, spec.Change{Kind: spec.KindOwnership, Key: cluster.JoinKey(scope, rest)})
				}
			}
			return changes, nil
		}); err != nil {
			t.Fatal(err)
		}
	}
	if w.standIn != nil {
		if !w.standIn.DropPrivate() {
			t.Fatal("the state had no owners")
		}
		return
	}
	file := filepath.Join(w.dir, "terraform.tfstate")
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var state struct {
		Version          int              `json:"version"`
		TerraformVersion string           `json:"terraform_version"`
		Serial           int              `json:"serial"`
		Lineage          string           `json:"lineage"`
		Resources        []map[string]any `json:"resources"`
	}
	if err := json.Unmarshal(data, &state); err != nil {
		t.Fatal(err)
	}
	forgotten := 0
	for _, r := range state.Resources {
		for _, instance := range r["instances"].([]any) {
			object := instance.(map[string]any)
			if object["private"] != nil {
				forgotten++
			}
			delete(object, "private")
		}
	}
	if forgotten == 0 {
		t.Fatal("the state had no owners")
	}
	if data, err = json.Marshal(state); err != nil {
		t.Fatal(err)
	}
	w.write(t, "terraform.tfstate", string(data))
}

func TestStateWithoutOwnersCanBeRenamedAndDestroyed(t *testing.T) {
	t.Parallel()
	for before, after := range map[string]string{"for_each": "for_each", "count": "group", "group": "for_each"} {
		t.Run(before+" to "+after, func(t *testing.T) {
			t.Parallel()
			is := twoServers()
			is.form = before
			directors, w := startServing(t, is)
			forgetOwners(t, directors, w)
			is.suffix, is.service, is.form = 1, "www", after
			w.write(t, "resource.tf", is.hcl())
			w.must(t, "apply", "-auto-approve")
			wantBothServing(t, "after the move", directors)
			forgetOwners(t, directors, w)
			endConnections(directors)
			w.must(t, "destroy", "-auto-approve")
			wantEmpty(t, directors)
		})
	}
}

func TestObjectsThatMovedWhileADirectorWasDownAreDestroyedThere(t *testing.T) {
	t.Parallel()
	is := twoServers()
	directors, _, apply := tolerantPair(t)
	directors["d1"].setFault(hangUp)
	is.suffix = 1
	apply(is)
	directors["d1"].setFault(nil)
	apply(is)
	is.servers = []int{23}
	apply(is)
	for name, d := range directors {
		if servers := d.store.Desired().ServersOf("web"); len(servers) != 1 {
			t.Errorf("%s has %v", name, servers)
		}
	}
}

// Configuration that Terraform has generated has names instead of references, so Terraform does not know the order.
func TestServiceNamedByALiteralIsDestroyedWithItsServers(t *testing.T) {
	t.Parallel()
	for name, forgotten := range map[string]bool{"of this version": false, "of an earlier version": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, w := startServing(t, twoServers())
			w.write(t, "resource.tf",
				strings.ReplaceAll(twoServers().hcl(), `lvs_virtual_server.web["s0"].name`, `"web"`))
			if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
				t.Fatalf("names as text are no change, but the plan says:\n%s", output)
			}
			w.must(t, "apply", "-auto-approve", "-refresh-only") // which writes the new dependencies
			if forgotten {
				forgetOwners(t, directors, w)
			}
			endConnections(directors)
			w.must(t, "destroy", "-auto-approve", "-parallelism=1")
			wantEmpty(t, directors)
		})
	}
}

func TestRenamedDirectorKeepsItsObjects(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for name, forgotten := range map[string]bool{"of this version": false, "of an earlier version": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, w := startServing(t, twoServers())
			if forgotten {
				forgetOwners(t, directors, w)
			}
			renamed := maps.Clone(directors)
			renamed["lb1"] = renamed["d1"]
			delete(renamed, "d1")
			w.override(t, providerBlock(renamed))
			if output := w.must(t, "apply", "-auto-approve"); strings.Contains(output, "Remains on a Removed Director") {
				t.Errorf("it says that something stays on d1:\n%s", output)
			}
			wantBothServing(t, "after the new name", directors)
			if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
				t.Errorf("the plan after it says:\n%s", output)
			}
			// Rename it back, and destroy it immediately.
			w.override(t, providerBlock(directors))
			endConnections(directors)
			w.must(t, "destroy", "-auto-approve")
			wantEmpty(t, directors)
		})
	}
}

func TestObjectWithoutAResourceIsNotAdopted(t *testing.T) {
	t.Parallel()
	directors, _ := startServing(t, twoServers())
	w := otherWorkspace(t, directors, twoServers().hcl())
	plan := w.must(t, "plan")
	for _, id := range []string{"web", "web/192.0.2.21:80", "web/192.0.2.22:80"} {
		if !strings.Contains(plan, `id = "`+id+`"`) {
			t.Errorf("the plan has no import block for %s:\n%s", id, plan)
		}
	}
	before := directors["d1"].store.Desired().Revision
	if output, status := w.terraform(t, "apply", "-auto-approve"); status != 1 ||
		!strings.Contains(output, `virtual server "web" already exists`) {
		t.Errorf("the apply ended with %d:\n%s", status, output)
	}
	wantBothServing(t, "after the apply that was refused", directors)
	if after := directors["d1"].store.Desired().Revision; after != before {
		t.Errorf("it changed the director from revision %d to %d", before, after)
	}
}

// After an interrupted apply, the state has both resources of a rename or neither.
func TestInterruptedRenameIsFinishedRevertedOrDestroyed(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, test := range []struct{ before, after, fails, then string }{
		{"for_each", "for_each", http.MethodDelete, "repeated"},
		{"for_each", "for_each", http.MethodDelete, "taken back"},
		{"for_each", "group", http.MethodPut, "repeated"},
		{"for_each", "group", http.MethodDelete, "taken back"},
		{"for_each", "group", http.MethodPut, "destroyed"},
		{"group", "for_each", http.MethodDelete, "repeated"},
		{"group", "for_each", http.MethodPut, "taken back"},
		{"group", "for_each", http.MethodPut, "destroyed"},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			t.Parallel()
			is := twoServers()
			is.form = test.before
			directors, w := startServing(t, is)
			before := is
			is.form = test.after
			if test.after == test.before {
				is.suffix = 1
			}
			w.write(t, "resource.tf", is.hcl())
			directors["d2"].setFault(func(response http.ResponseWriter, r *http.Request) bool {
				fails := r.Method == test.fails && !r.URL.Query().Has("dry_run")
				if fails {
					http.Error(response, `{"title":"the disk is full","status":507}`, http.StatusInsufficientStorage)
				}
				return fails
			})
			if output, status := w.terraform(t, "apply", "-auto-approve"); status != 1 {
				t.Fatalf("an apply with requests that fail ended with %d:\n%s", status, output)
			}
			directors["d2"].setFault(nil)
			wantBothServing(t, "after half of the apply", directors)
			if test.then == "taken back" {
				w.write(t, "resource.tf", before.hcl())
			}
			if test.then != "destroyed" {
				w.must(t, "apply", "-auto-approve")
				wantBothServing(t, "after the next apply", directors)
				if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
					t.Errorf("the plan after it says:\n%s", output)
				}
			}
			endConnections(directors)
			w.must(t, "destroy", "-auto-approve")
			wantEmpty(t, directors)
		})
	}
}

func TestTwoNewServicesOfOneAddressAreRejectedAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	is := twoServers()
	other := strings.NewReplacer(`"web" {`, `"other" {`, `locals { servers`, `locals { others`, `"web"`, `"www"`,
		"lvs_virtual_server.web", "lvs_virtual_server.other").Replace(is.hcl())
	w.write(t, "resource.tf", is.hcl()+"\n"+other)
	output, status := w.terraform(t, "plan")
	if text := strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " "); status != 1 ||
		!strings.Contains(text, "of this configuration: a service can have only one owner") {
		t.Errorf("the plan ended with %d:\n%s", status, output)
	}
}
