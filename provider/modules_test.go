package provider

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// modules returns the names of the modules in examples/.
func modules(t *testing.T) (names []string) {
	t.Helper()
	files, err := filepath.Glob("../examples/modules/*/main.tf")
	if err != nil || len(files) < 5 {
		t.Fatalf("%d modules: %v", len(files), err)
	}
	for _, file := range files {
		names = append(names, filepath.Base(filepath.Dir(file)))
	}
	return names
}

// tools returns the tests' Terraform and, if TOFU names it or it is in PATH, OpenTofu.
func tools() []string {
	all := []string{os.Getenv("TF_ACC_TERRAFORM_PATH")}
	for _, name := range []string{os.Getenv("TOFU"), "tofu"} {
		if tofu, err := exec.LookPath(name); err == nil && !isOpenTofu {
			return append(all, tofu)
		}
	}
	return all
}

// The tests of a module run on agents as `lvs-agent run --dev` starts them.
func TestModulesPassTheirOwnTests(t *testing.T) {
	t.Parallel()
	provider := buildProvider(t)
	for _, name := range modules(t) {
		for i, tool := range tools() {
			t.Run(name+" with "+filepath.Base(tool), func(t *testing.T) {
				if i > 0 && name != "ha-service" && name != "proxy-pair" {
					testmark.Full(t, "the same module with Terraform")
				}
				t.Parallel()
				var directors []string
				for _, director := range []string{"d1", "d2"} {
					socket := "unix://" + filepath.Join(t.TempDir(), "agent.sock")
					newAgent(t, director, socket, fmt.Sprintf("listen = %q", socket)).start(t)
					directors = append(directors, director+"="+socket)
				}
				w := newWorkspace(t, provider, "../examples/modules/"+name, "")
				w.env = append(w.env, "LVS_DIRECTORS="+strings.Join(directors, ","))
				output, status := w.tool(t, tool, "test")
				if status != 0 || !strings.Contains(output, "Success!") {
					t.Errorf("%s test ended with %d:\n%s", tool, status, output)
				}
			})
		}
	}
}

var example = regexp.MustCompile("(?ms)^```hcl\n(.*?)^```$")

// copyModules copies examples/modules into a directory, as the READMEs instruct.
func copyModules(t *testing.T, dir string) {
	t.Helper()
	if err := os.CopyFS(filepath.Join(dir, "modules"), os.DirFS("../examples/modules")); err != nil {
		t.Fatal(err)
	}
}

var servicesFile = regexp.MustCompile("(?ms)^```yaml\n(.*?)^```$")

// copied returns the example of a module's README, and the YAML file that it reads, if any.
func copied(t *testing.T, module string) (configuration, services string) {
	t.Helper()
	readme, err := os.ReadFile(filepath.Join("../examples/modules", module, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	match := example.FindSubmatch(readme)
	if match == nil || !strings.Contains(string(match[1]), `source = "./modules/`+module+`"`) {
		t.Fatalf("the README of %s has no example that takes the module from ./modules", module)
	}
	if file := servicesFile.FindSubmatch(readme); file != nil {
		services = string(file[1])
	}
	return string(match[1]), services
}

func (w workspace) pasteExample(t *testing.T, module, dir string) {
	t.Helper()
	configuration, services := copied(t, module)
	w.write(t, filepath.Join(dir, "main.tf"), configuration)
	w.write(t, filepath.Join(dir, "services.yaml"), services)
}

func TestExamplesOfModulesWorkByCopyAndPaste(t *testing.T) {
	t.Parallel()
	provider := buildProvider(t)
	t.Run("all", func(t *testing.T) {
		t.Parallel()
		w := newWorkspace(t, provider, "", "")
		var calls strings.Builder
		for _, name := range modules(t) {
			copyModules(t, filepath.Join(w.dir, name))
			w.pasteExample(t, name, name)
			fmt.Fprintf(&calls, "module %q {\n  source = \"./%s\"\n}\n", name, name)
		}
		w.write(t, "main.tf", calls.String())
		w.must(t, "get")
		w.must(t, "validate")
	})
	for _, name := range modules(t) {
		t.Run(name, func(t *testing.T) {
			if name != "ha-service" && name != "services" {
				testmark.Full(t, "TestModulesPassTheirOwnTests", "TestExamplesOfModulesWorkByCopyAndPaste/all")
			}
			t.Parallel()
			directors := newDirectors(t, "d1", "d2")
			w := newWorkspace(t, provider, "", providerBlock(directors, "ca_cert_file = null", "token_file = null"))
			copyModules(t, w.dir)
			w.pasteExample(t, name, "")
			w.must(t, "get")
			w.must(t, "apply", "-auto-approve")

			// Every simulated check passes, which would make both databases primaries.
			if name == "database-primary" {
				directors["d2"].report(func(s *spec.Status) {
					s.CheckScripts = amended(s.CheckScripts, func(_ string, v *spec.CheckScriptStatus) { v.Passing = false })
				})
			}

			output := w.must(t, "plan", "-detailed-exitcode")
			if !strings.Contains(output, "No changes.") {
				t.Errorf("the second plan says:\n%s", output)
			}
			wantQuietPlan(t, "modules/"+name, output)
			w.must(t, "destroy", "-auto-approve")
		})
	}
}

// The end of each module's README is written from its variables and outputs: `make module-readmes`.
func TestReadmesOfModulesHaveTheirVariables(t *testing.T) {
	t.Parallel()
	const begin = "\n## Inputs\n"
	for _, name := range modules(t) {
		dir := filepath.Join("../examples/modules", name)
		file := filepath.Join(dir, "README.md")
		written, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text, _, _ := strings.Cut(string(written), begin)
		want := strings.TrimRight(text, "\n") + "\n" + begin + "\n| Name | Type | Default | Description |\n|---|---|---|---|\n" +
			describedInputs(t, name) +
			"\n## Outputs\n\n| Name | Description |\n|---|---|\n" + described(t, filepath.Join(dir, "outputs.tf"))
		if os.Getenv("WRITE_MODULE_READMES") != "" {
			if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
				t.Fatal(err)
			}
			continue
		}
		if diff := cmp.Diff(want, string(written)); diff != "" {
			t.Errorf("%s does not describe the module: run make module-readmes (-want +got):\n%s", file, diff)
		}
	}
}

// describedInputs returns the rows of a module's own variables, and a link to the common ones.
func describedInputs(t *testing.T, module string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(modulesDir, module, "*.tf"))
	if err != nil {
		t.Fatal(err)
	}

	_, common := commonInputs(t, module)
	parts := []string{described(t, filepath.Join(modulesDir, module, "variables.tf"), "type", "default")}
	for _, file := range files {
		if name := filepath.Base(file); name != "variables.tf" && name != "outputs.tf" && !slices.Contains(common, name) {
			parts = append(parts, described(t, file, "type", "default"))
		}
	}

	if common != nil {
		parts = append(parts, "\nThe module also takes the [common inputs](../README.md#common-inputs).\n")
	}
	return strings.Join(parts, "")
}

// described returns a row for each variable or output of a file: its name, these attributes as they are written, and its description.
func described(t *testing.T, file string, attributes ...string) string {
	t.Helper()
	source, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	parsed, diags := hclsyntax.ParseConfig(source, file, hcl.InitialPos)
	if diags.HasErrors() {
		t.Fatal(diags)
	}
	var rows strings.Builder
	for _, block := range parsed.Body.(*hclsyntax.Body).Blocks {
		if block.Type != "variable" && block.Type != "output" {
			continue
		}

		fmt.Fprintf(&rows, "| `%s` |", block.Labels[0])
		for _, name := range attributes {
			cell := "required"
			if a := block.Body.Attributes[name]; a != nil {
				lines := regexp.MustCompile(`\n\s*`).ReplaceAllString(string(a.Expr.Range().SliceBytes(source)), ", ")
				lines = strings.NewReplacer("{, ", "{ ", ", }", " }").Replace(lines)
				cell = "`" + regexp.MustCompile(` +`).ReplaceAllString(lines, " ") + "`"
			}
			rows.WriteString(" " + cell + " |")
		}
		output, diags := block.Body.Attributes["description"].Expr.Value(nil)
		if diags.HasErrors() {
			t.Fatal(diags)
		}
		rows.WriteString(" " + output.AsString() + " |\n")
	}
	return rows.String()
}
