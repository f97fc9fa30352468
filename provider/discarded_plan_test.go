package provider

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const createFirst = "lifecycle {\n create_before_destroy = true\n}"

// labeledService is the virtual server "web" under a resource label.
func labeledService(label, address string) string {
	return fmt.Sprintf(`resource "lvs_virtual_server" %q {
  name              = "web"
  address           = %q
  port              = 80
  forwarding_method = "dr"
}
`, label, address)
}

// importedServer imports the second of twoServers.
func importedServer(label, more string) string {
	return fmt.Sprintf(`import {
  to = lvs_real_server.%[1]s
  id = "web/192.0.2.22:80"
}
resource "lvs_real_server" %[1]q {
  virtual_server = "web"
  address        = "192.0.2.22"
  port           = 80
  %[2]s
}
`, label, more)
}

func oneServer() layout { return layout{service: "web", form: "for_each", servers: []int{21}} }

// otherWorkspace returns a workspace with its own directory and state.
func otherWorkspace(t *testing.T, directors map[string]*testDirector, config string) workspace {
	t.Helper()
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	w.write(t, "resource.tf", config)
	return w
}

// run writes a configuration and runs a command on it.
func (w workspace) run(t *testing.T, config string, arguments ...string) string {
	t.Helper()
	w.write(t, "resource.tf", config)
	return w.must(t, arguments...)
}

func (w workspace) content(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(w.dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func servingOn(d *testDirector) (servers []int) {
	for key := range d.store.Desired().RealServers.All() {
		servers = append(servers, int(key.Address.Addr().As4()[3]))
	}
	slices.Sort(servers)
	return servers
}

// wantServing compares the last bytes of the servers on each director.
func wantServing(t *testing.T, directors map[string]*testDirector, want ...int) {
	t.Helper()
	for name, d := range directors {
		if got := servingOn(d); !slices.Equal(got, want) {
			t.Errorf("%s has the servers %v, want %v", name, got, want)
		}
	}
}

// keepServing fails the test if one of the servers is missing after any request from now on.
func keepServing(t *testing.T, directors map[string]*testDirector, servers ...int) {
	t.Helper()
	endConnections(directors)
	seen := &serviceWatch{stay: servers, out: map[string]bool{}}
	for _, d := range directors {
		d.mu.Lock()
		d.onResponse = func() { seen.check(d) }
		d.mu.Unlock()
	}
	t.Cleanup(func() {
		seen.mu.Lock()
		defer seen.mu.Unlock()
		if len(seen.out) > 0 {
			t.Errorf("servers were out of service: %v", seen.out)
		}
	})
}

// wantNoWarning accepts advice, which does not depend on the change.
func wantNoWarning(t *testing.T, output string) {
	t.Helper()
	if strings.Count(output, "Warning: ") != strings.Count(output, "Warning: Provider development overrides")+strings.Count(output, adviceSummary) {
		t.Errorf("unexpected warning:\n%s", output)
	}
}

func TestDiscardedPlanDoesNotKeepADestroyedServer(t *testing.T) {
	t.Parallel()
	type discard func(*testing.T, map[string]*testDirector, workspace)
	for name, plan := range map[string]discard{
		"an import elsewhere": func(t *testing.T, directors map[string]*testDirector, _ workspace) {
			otherWorkspace(t, directors, importedServer("x", "")).must(t, "plan")
		},
		"a move to an import": func(t *testing.T, _ map[string]*testDirector, w workspace) {
			w.run(t, oneServer().hcl()+"\n"+importedServer("x", ""), "plan")
		},
		"a move to a group": func(t *testing.T, _ map[string]*testDirector, w workspace) {
			w.run(t, layout{service: "www", form: "group", servers: []int{21, 22}}.hcl(), "plan")
		},
		"a later plan of a state without owners": func(t *testing.T, _ map[string]*testDirector, w workspace) {
			w.run(t, oneServer().hcl(), "plan")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, w := startServing(t, twoServers())
			endConnections(directors)
			if strings.Contains(name, "without owners") {
				forgetOwners(t, directors, w)
			}
			before := directors["d1"].store.Desired().Revision
			w.run(t, oneServer().hcl(), "plan", "-out=saved")
			plan(t, directors, w)
			if after := directors["d1"].store.Desired().Revision; after != before {
				t.Errorf("plans changed the revision from %d to %d", before, after)
			}
			wantNoWarning(t, w.must(t, "apply", "saved"))
			wantServing(t, directors, 21)
		})
	}
}

func TestDiscardedPlanGivesNothingToAnotherWorkspace(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	a := otherWorkspace(t, directors, labeledService("old", "192.0.2.100"))
	a.must(t, "apply", "-auto-approve")
	same := labeledService("new", "192.0.2.100")
	a.run(t, same, "plan", "-out=saved")
	before := directors["d1"].store.Desired().Revision
	for _, config := range []string{labeledService("new", "192.0.2.200"), same, strings.Replace(same, `"web"`, `"www"`, 1)} {
		b := otherWorkspace(t, directors, config)
		b.must(t, "plan", "-out=saved")
		for _, how := range []string{"saved", "-auto-approve"} {
			if output, status := b.terraform(t, "apply", how); status != 1 || directors["d1"].store.Desired().Revision != before {
				t.Fatalf("another workspace took the service with\n%s\n%s", config, output)
			}
		}
	}
	wantNoWarning(t, a.must(t, "apply", "saved"))
}

// With create_before_destroy, the delete of a replacement reaches the director without the ID of its plan.
func TestDiscardedPlanDoesNotKeepAReplacedServer(t *testing.T) {
	t.Parallel()
	list := func(servers ...int) layout {
		return layout{service: "web", form: "count", early: true, servers: servers}
	}
	directors, w := startServing(t, list(21, 22))
	keepServing(t, directors, 21)
	w.run(t, list(20, 21, 22).hcl(), "plan")
	wantNoWarning(t, w.patient().run(t, list(20, 21).hcl(), "apply", "-auto-approve"))
	wantServing(t, directors, 20, 21)
}

func TestSavedMoveSurvivesOtherPlansAndAnotherDirectory(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, early := range []bool{false, true} {
		t.Run(fmt.Sprint("create_before_destroy=", early), func(t *testing.T) {
			t.Parallel()
			is := twoServers()
			is.early = early
			directors, w := startServing(t, is)
			keepServing(t, directors, 21, 22)
			is.suffix++
			w.run(t, is.hcl(), "plan", "-out=saved")
			for range map[bool]int{false: 17, true: 1}[early] {
				w.must(t, "plan")
			}
			runner := w
			runner.dir = t.TempDir()
			if err := os.CopyFS(runner.dir, os.DirFS(w.dir)); err != nil {
				t.Fatal(err)
			}
			runner.must(t, "apply", "saved")
			runner.must(t, "plan", "-detailed-exitcode")
		})
	}
}

func TestDestroyReportsWhatItKeeps(t *testing.T) {
	t.Parallel()
	directors, w := startServingIn(t, terraformWorkspace, twoServers())
	keepServing(t, directors, 22)
	older := w.content(t, "terraform.tfstate")
	wantNoWarning(t, w.patient().must(t, "apply", "-auto-approve", `-replace=lvs_real_server.web["k22-0"]`))
	w.write(t, "terraform.tfstate", older)
	output := w.must(t, "destroy", "-auto-approve")
	for _, want := range []string{"Real Server web/192.0.2.22:80 Will Not Be Deleted",
		"Real Server web/192.0.2.22:80 Was Not Deleted", "Virtual Server web Was Not Deleted"} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q:\n%s", want, output)
		}
	}
	wantServing(t, directors, 22)
}

func TestImportTakesOwnershipAtItsFirstWrite(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for name, then := range map[string]func(*testing.T, workspace, workspace){
		"a destroy": func(*testing.T, workspace, workspace) {},
		"an update": func(t *testing.T, a, b workspace) {
			b.run(t, importedServer("x", "weight = 5"), "apply", "-auto-approve")
			if output := a.run(t, oneServer().hcl(), "apply", "-auto-approve"); !strings.Contains(output, "Was Not Deleted") {
				t.Errorf("the former owner does not report what it kept:\n%s", output)
			}
		},
		"a replacement": func(t *testing.T, _, b workspace) {
			wantNoWarning(t, b.run(t, importedServer("x", createFirst), "apply", "-auto-approve", "-replace=lvs_real_server.x"))
		},
		"a move to another import": func(t *testing.T, _, b workspace) {
			wantNoWarning(t, b.patient().run(t, importedServer("y", ""), "apply", "-auto-approve"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, a := startServing(t, twoServers())
			endConnections(directors)
			b := otherWorkspace(t, directors, importedServer("x", ""))
			b.must(t, "apply", "-auto-approve")
			then(t, a, b)
			wantServing(t, directors, 21, 22)
			wantNoWarning(t, b.must(t, "destroy", "-auto-approve"))
			wantServing(t, directors, 21)
		})
	}
}

func TestTaintedServerStaysOnlyIfItIsCreatedAgain(t *testing.T) {
	t.Parallel()
	is := layout{service: "web", form: "count", servers: []int{21, 22}}
	directors, w := startServing(t, is)
	keepServing(t, directors, 21)
	w.must(t, "taint", "lvs_real_server.web[0]")
	w.must(t, "taint", "lvs_real_server.web[1]")
	is.servers = []int{21, 23}
	w.run(t, is.hcl(), "apply", "-auto-approve")
	wantServing(t, directors, 21, 23)
}

func TestPlanWithAReadOnlyTokenIsAppliedWithAWriteToken(t *testing.T) {
	t.Parallel()
	tokens := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(tokens, fmt.Appendf(nil, "ci read sha256:%x\ncd write sha256:%x\n",
		sha256.Sum256([]byte("reader")), sha256.Sum256([]byte("writer"))), 0o600); err != nil {
		t.Fatal(err)
	}
	directors := newDirectorsWith(t, fmt.Sprintf("auth { token_file = %q }", tokens), "d1", "d2")
	writer := otherWorkspace(t, directors, twoServers().hcl())
	reader := writer
	reader.env = append(slices.Clone(writer.env), "LVS_TOKEN=reader")
	writer.env = append(writer.env, "LVS_TOKEN=writer")
	writer.must(t, "apply", "-auto-approve")
	keepServing(t, directors, 21, 22)
	for _, next := range []layout{
		{service: "www", form: "group", servers: []int{21, 22, 23}},
		{service: "web", form: "for_each", suffix: 1, servers: []int{21, 22, 24}},
	} {
		before := directors["d1"].store.Desired().Revision
		reader.run(t, next.hcl(), "plan", "-out=saved")
		if after := directors["d1"].store.Desired().Revision; after != before {
			t.Errorf("the plan changed the revision from %d to %d", before, after)
		}
		wantNoWarning(t, writer.must(t, "apply", "saved"))
		wantServing(t, directors, next.servers...)
	}
}
