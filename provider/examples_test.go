package provider

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/tfcore"
)

// workspace is a copy of an example with a provider that is built from this tree.
type workspace struct {
	// pause is the provider's planPause.
	pause time.Duration
	dir   string
	env   []string
	// standIn, if set, runs the commands in place of Terraform.
	standIn *standIn
}

// buildProvider builds the provider once for all tests. A test that needs the binary is a long test.
func buildProvider(t *testing.T) string {
	t.Helper()
	forksTerraform(t)
	dir, err := builtProvider()
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

var builtProvider = sync.OnceValues(func() (string, error) {
	build := exec.CommandContext(context.Background(), "go", "build", "-o", programs+"/", "..")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	output, err := build.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("go build: %w\n%s", err, output)
	}
	return programs, err
})

// newWorkspace copies an example and, where it is not empty, overrides its provider block.
func newWorkspace(t *testing.T, provider, example, block string) workspace {
	t.Helper()
	w := workspace{dir: t.TempDir()}
	if example != "" {
		if err := os.CopyFS(w.dir, os.DirFS(example)); err != nil {
			t.Fatal(err)
		}
	}
	settings := fmt.Sprintf("disable_checkpoint = true\nprovider_installation {\n  dev_overrides {\n    "+
		"\"lvs-director/lvs\" = %q\n%s  }\n}\n", provider, tlsOverride())
	w.write(t, "cli.tfrc", settings)
	if block != "" {
		w.override(t, block)
	}
	w.env = append(os.Environ(), "TF_CLI_CONFIG_FILE="+filepath.Join(w.dir, "cli.tfrc"))
	return w
}

// tlsOverride returns the dev_overrides entry for hashicorp/tls, if make has installed it.
func tlsOverride() string {
	dir, err := director.TLSProvider("..")
	if err != nil {
		return "" // the few tests that need it fail with Terraform's error
	}
	return fmt.Sprintf("    \"hashicorp/tls\" = %q\n", dir)
}

// terraformWorkspace is newWorkspace with the provider of this tree.
func terraformWorkspace(t *testing.T, example, block string) workspace {
	t.Helper()
	return newWorkspace(t, buildProvider(t), example, block)
}

// workspaceFunc is terraformWorkspace or quickWorkspace.
type workspaceFunc func(t *testing.T, example, block string) workspace

// override replaces the provider block.
func (w workspace) override(t *testing.T, block string) {
	t.Helper()
	w.write(t, "test_override.tf", block+`terraform {
  required_providers {
    lvs = {
      source = "lvs-director/lvs"
    }
  }
}
`)
}

func (w workspace) write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// terraform runs a command. A plan with -detailed-exitcode exits with status 2 if it has changes.
func (w workspace) terraform(t *testing.T, arguments ...string) (output string, exitCode int) {
	t.Helper()
	if w.standIn != nil {
		return w.standIn.run(t, w, arguments)
	}
	if w.pause != 0 {
		return w.withOwnPause(t, arguments)
	}
	return w.tool(t, os.Getenv("TF_ACC_TERRAFORM_PATH"), arguments...)
}

// tool runs a command of Terraform or of OpenTofu.
func (w workspace) tool(t *testing.T, program string, arguments ...string) (output string, exitCode int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, append(arguments, "-no-color")...)
	cmd.Dir, cmd.Env = w.dir, w.env
	text, err := cmd.CombinedOutput()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return string(text), exit.ExitCode()
	}
	if err != nil {
		t.Fatalf("%s %v: %v", program, arguments, err)
	}
	return string(text), 0
}

func (w workspace) must(t *testing.T, arguments ...string) string {
	t.Helper()
	output, exitCode := w.terraform(t, arguments...)
	if exitCode != 0 {
		t.Fatalf("terraform %v ended with %d:\n%s", arguments, exitCode, output)
	}
	return output
}

// appliedExamples are those that are applied to directors in memory.
func appliedExamples() []string {
	return []string{
		"ha-pair-dr", "quickstart",
		"resources/lvs_check_script", "resources/lvs_vrrp_instance", "resources/lvs_virtual_server",
		"resources/lvs_real_server",
		"resources/lvs_real_server_group", "resources/lvs_ipvs_settings", "resources/lvs_bgp_peer",
		"resources/lvs_anycast_address",
		"functions/virtual_mac", "functions/active_down_interval", "functions/parse_service", "functions/strict",
		"data-sources/lvs_director", "data-sources/lvs_directors", "data-sources/lvs_vrrp_instance",
		"data-sources/lvs_virtual_server",
		"data-sources/lvs_ipvs_table", "data-sources/lvs_unmanaged_objects",
		"guides/hooks", "guides/ipvs", "guides/health-checks", "guides/scripts", "guides/vrrp",
		"guides/canary", "guides/dual-stack",
		"guides/limits", "guides/safe-changes", "guides/anycast", "guides/discovery", "guides/source-nat", "guides/local-services", "guides/allowed-clients",
	}
}

// isExcerpt reports whether an example only shows how to write an attribute or a resource, and omits the rest of a service.
func isExcerpt(example string) bool {
	isReference := strings.HasPrefix(example, "resources/") || strings.HasPrefix(example, "data-sources/")
	return isReference || example == "guides/vrrp" || example == "guides/limits"
}

// addOmitted adds what an example leaves to the reader, such as its real servers, so that its plan has no reason to warn.
func (w workspace) addOmitted(t *testing.T, example string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "omitted", example+".tf"))
	if errors.Is(err, os.ErrNotExist) {
		return
	}
	if err != nil {
		t.Fatal(err)
	}
	w.write(t, "omitted.tf", string(text))
}

// wantQuietPlan checks the plan of an applied example. An excerpt may only be warned that it omits a tracker.
func wantQuietPlan(t *testing.T, example, plan string) {
	t.Helper()
	for _, title := range director.Warnings(plan) {
		if isExpected := isExcerpt(example) && strings.HasSuffix(title, adviceSummary); !isExpected {
			t.Errorf("people copy this example, but its plan warns with %q:\n%s", title, plan)
		}
	}
}

// validExamples are those that are validated and not applied.
func validExamples() []string {
	return []string{"provider", "guides/index", "guides/maintenance", "guides/pipelines"}
}

func TestExamplesAreAppliedOnceAndDestroyed(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, example := range appliedExamples() {
		t.Run(example, func(t *testing.T) {
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			block := providerBlock(directors, "token = null", "ca_cert_file = null")
			if example == "quickstart" {
				block = fmt.Sprintf("provider \"lvs\" {\n  endpoint = %q\n}\n", directors["d1"].url)
			}
			dir, open := filepath.Join("..", "examples", example), terraformWorkspace
			if tfcore.Check(block+workspace{dir: dir}.module(t)) == nil {
				open = quickWorkspace
			}
			w := open(t, dir, block)
			w.addOmitted(t, example)
			if example == "guides/discovery" {
				w.replaceConsul(t)
			}
			w.env = append(w.env, "TF_VAR_webhook_secret=what-signs-all-the-webhooks-of-a-test", "TF_VAR_database_password=secret", "TF_VAR_cloud_token=secret",
				"TF_VAR_vrrp_key="+strings.Repeat("5a", 32))
			w.must(t, "apply", "-auto-approve")
			output := w.must(t, "plan", "-detailed-exitcode")
			if !strings.Contains(output, "No changes.") {
				t.Errorf("the second plan says:\n%s", output)
			}
			wantQuietPlan(t, example, output)
			w.must(t, "destroy", "-auto-approve")
			for name, d := range directors {
				if got := d.store.Desired(); len(got.VRRPInstances)+len(got.VirtualServers)+len(got.RealServers)+
					len(got.CheckScripts) != 0 || got.IPVSSettings != nil {
					t.Errorf("left on %s: %+v", name, got)
				}
			}
		})
	}
}

// A large pool may have thousands of servers. `make bench-provider` measures what it costs, and the lab applies a
// smaller one to a kernel.
func TestLargePoolIsOfThousands(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	const ports, machines = "-var=ports=400", `-var=machines=["10.0.0.21","10.0.0.22","10.0.0.23","10.0.0.24","10.0.0.25"]`
	w := terraformWorkspace(t, "../examples/large-pool",
		providerBlock(directors, "token = null", "ca_cert_file = null"))
	w.must(t, "apply", "-auto-approve", ports, machines)
	if output := w.must(t, "plan", "-detailed-exitcode", ports, machines); !strings.Contains(output, "No changes.") {
		t.Errorf("the second plan says:\n%s", output)
	}
	directors["d2"].change("real_server", "app/10.0.0.21:9000", realServerOf(9))
	output, exitCode := w.terraform(t, "plan", "-detailed-exitcode", ports, machines)
	if want := `- drift = "servers.10.0.0.21:9000.weight=9, want 1" -> null`; exitCode != 2 ||
		!strings.Contains(output, want) || len(output) > 10_000 {
		t.Errorf("of one server of 2000 the plan does not say %s, and nothing else:\n%.10000s", want, output)
	}
	for name, d := range directors {
		if n := d.store.Desired().RealServers.Count(); n != 2000 {
			t.Errorf("%s has %d servers", name, n)
		}
	}
}

func TestExamplesAreValidForEachTool(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	dirs := map[string]bool{}
	for path := range exampleFiles(t) {
		if filepath.Ext(path) == ".tf" {
			dirs[filepath.ToSlash(filepath.Dir(path))] = true
		}
	}
	all := slices.Sorted(maps.Keys(dirs))
	t.Run("applied by no test", func(t *testing.T) { validateWith(t, tools(), validExamples()) })
	t.Run("applied in the lab", func(t *testing.T) {
		validateWith(t, tools()[:1], slices.DeleteFunc(slices.Clone(all), func(dir string) bool {
			return strings.HasPrefix(dir, "modules/") || slices.Contains(append(validExamples(), appliedExamples()...), dir)
		}))
	})
	t.Run("all", func(t *testing.T) {
		testmark.Full(t, "TestExamplesAreAppliedOnceAndDestroyed", "TestModulesPassTheirOwnTests")
		validateWith(t, tools(), all)
	})
}

func validateWith(t *testing.T, tools, examples []string) {
	for _, tool := range tools {
		t.Run(filepath.Base(tool), func(t *testing.T) {
			t.Parallel()
			all := terraformWorkspace(t, "../examples", "")
			for _, example := range examples {
				w := workspace{dir: filepath.Join(all.dir, example), env: all.env}

				// Each variant of this tutorial adds a file to its common one.
				if strings.HasPrefix(example, "load-balancing/") {
					if err := os.Symlink("../main.tf", filepath.Join(w.dir, "main.tf")); err != nil {
						t.Fatal(err)
					}
				}
				w.override(t, "") // some pages omit the provider's source
				for _, command := range []string{"get", "validate"} {
					if output, exitCode := w.tool(t, tool, command); exitCode != 0 {
						t.Errorf("%s: %s %s exited with %d:\n%s", example, tool, command, exitCode, output)
					}
				}
			}
		})
	}
}

// The guide "Drift" shows the plan after a manual weight change on one director. `make drift-guide` writes it.
func TestPlanOfTheDriftGuide(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := terraformWorkspace(t, "../examples/ha-pair-dr",
		providerBlock(directors, "token = null", "ca_cert_file = null"))
	w.must(t, "apply", "-auto-approve")
	directors["d2"].change("real_server", "web/192.0.2.22:80", realServerOf(9))
	output, exitCode := w.terraform(t, "plan", "-detailed-exitcode")
	output = strings.Replace(output, "OpenTofu will", "Terraform will", 1)
	begin, summary := strings.Index(output, "Terraform will perform the following actions:"), "Plan: 0 to add, 1 to "+
		"change, 0 to destroy.\n"
	end := strings.Index(output, summary)
	if exitCode != 2 || begin < 0 || end < begin {
		t.Fatalf("the plan ended with %d and says\n%s", exitCode, output)
	}
	got := output[begin:end] + summary
	for _, want := range []string{`lvs_real_server.web["rs2"] will be updated in-place`, `~ "d2" = {`,
		`- drift = "weight=9, want 1" -> null`, `~ state = "drifted" -> "in_sync"`} {
		if !strings.Contains(got, want) {
			t.Errorf("the plan does not say %q:\n%s", want, got)
		}
	}

	const file = "../examples/guides/drift/plan.txt"
	if os.Getenv("WRITE_DRIFT_GUIDE") != "" {
		if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	written, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	// The guide is not about the number of other attributes, nor about the width of columns.
	plain := func(plan string) string {
		return strings.Join(strings.Fields(regexp.MustCompile(`\d+ unchanged \w+`).ReplaceAllString(plan, "unchanged")),
			" ")
	}
	if diff := cmp.Diff(plain(string(written)), plain(got)); diff != "" {
		t.Errorf("examples/guides/drift/plan.txt is not what a plan says: run make drift-guide (-written +plan):\n%s",
			diff)
	}
}
