package provider

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	tfjson "github.com/hashicorp/terraform-json"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// serviceWithPath returns a virtual server whose HTTP check has its path under a name, in the resource's line 6.
func serviceWithPath(resource string, port int, name string) string {
	return fmt.Sprintf(`resource "lvs_virtual_server" %[1]q {
  name              = %[1]q
  address           = "192.0.2.100"
  port              = %[2]d
  forwarding_method = "dr"
  health_check      = { http = { %[3]s = "/healthz" } }
}
`, resource, port, name)
}

// withEachTool runs a test with Terraform and with OpenTofu, in a workspace with one director.
func withEachTool(t *testing.T, test func(t *testing.T, w workspace, tool string)) {
	t.Parallel()
	for _, tool := range tools() {
		t.Run(filepath.Base(tool), func(t *testing.T) {
			t.Parallel()
			test(t, newRootModule(t, providerBlock(newDirectors(t, "d1"))), tool)
		})
	}
}

// wantExit runs a command of a tool, and returns its output.
func (w workspace) wantExit(t *testing.T, want int, tool string, arguments ...string) string {
	t.Helper()
	output, got := w.tool(t, tool, arguments...)
	if got != want {
		t.Fatalf("%s %v exited with %d, want %d:\n%s", tool, arguments, got, want, output)
	}
	return output
}

func TestMisspelledNameFailsAPlanButNoSavedPlanOrDestroy(t *testing.T) {
	withEachTool(t, func(t *testing.T, w workspace, tool string) {
		others := serviceWithPath("a", 81, "path") + serviceWithPath("z", 82, "path")
		w.write(t, "web.tf", serviceWithPath("web", 80, "path")+others)
		w.wantExit(t, 0, tool, "plan", "-out=saved")

		w.write(t, "web.tf", serviceWithPath("web", 80, "pth")+others)
		w.wantExit(t, 0, tool, "apply", "saved")

		elsewhere := workspace{dir: t.TempDir(), env: w.env}
		for _, command := range []string{"validate", "plan", "apply"} {
			output := elsewhere.wantExit(t, 1, tool, "-chdir="+w.dir, command)
			wantPhrases(t, output, "with lvs_virtual_server.web,", `(did you mean "path"?)`,
				`web.tf line 6: lvs_virtual_server.web.health_check.http: there is no attribute "pth"`)
			if n := strings.Count(output, "Error: "); n != 1 {
				t.Errorf("%s has %d errors, want 1:\n%s", command, n, output)
			}
		}

		w.wantExit(t, 0, tool, "plan", "-destroy")
		wantPhrases(t, w.wantExit(t, 0, tool, "destroy", "-auto-approve"), "3 destroyed")
	})
}

func TestMisspelledNameCountsOnlyInTheFilesOfTheTool(t *testing.T) {
	withEachTool(t, func(t *testing.T, w workspace, tool string) {
		w.write(t, "web.tf", serviceWithPath("web", 80, "for_terraform"))
		w.write(t, "web.tofu", serviceWithPath("web", 80, "for_opentofu"))
		want, other := "for_terraform", "for_opentofu"
		if strings.Contains(w.wantExit(t, 0, tool, "version"), "OpenTofu v") {
			want, other = other, want
		}

		if output := w.wantExit(t, 1, tool, "validate"); !strings.Contains(output, want) || strings.Contains(output, other) {
			t.Errorf("want an error about only %s:\n%s", want, output)
		}
	})
}

func TestMisspelledNameFailsTheTestsOfAModule(t *testing.T) {
	withEachTool(t, func(t *testing.T, w workspace, tool string) {
		w.write(t, "web.tftest.hcl", "run \"apply\" {}\n")
		w.write(t, "web.tf", serviceWithPath("web", 80, "path"))
		w.wantExit(t, 0, tool, "test")

		w.write(t, "web.tf", serviceWithPath("web", 80, "pth"))
		wantPhrases(t, w.wantExit(t, 1, tool, "test"), `there is no attribute "pth"`)
	})
}

func TestTypedVariableMayDropANameThatIsNoMisspelling(t *testing.T) {
	withEachTool(t, func(t *testing.T, w workspace, tool string) {
		if err := os.Mkdir(filepath.Join(w.dir, "web"), 0o700); err != nil {
			t.Fatal(err)
		}
		w.write(t, "web/main.tf", `terraform {
  required_providers { lvs = { source = "lvs-director/lvs" } }
}
variable "http" { type = object({ path = optional(string), port = optional(number) }) }
`+strings.Replace(serviceWithPath("web", 80, "path"), `{ path = "/healthz" }`, "var.http", 1))
		call := func(input string) {
			w.write(t, "web.tf", "module \"web\" {\n  source = \"./web\"\n  http   = "+input+"\n}\n")
		}

		call(`{ path = "/healthz", zone = "a", ports = [22, 80] }`)
		w.wantExit(t, 0, tool, "get")
		w.wantExit(t, 0, tool, "plan")

		call(`{ pth = "/healthz", zone = "a", ports = [22, 80] }`)
		wantPhrases(t, w.wantExit(t, 1, tool, "plan"), `web.tf line 3: module.web.var.http: there is no attribute "pth"`)
	})
}

func TestMisspelledNameInTheProviderBlockIsRejected(t *testing.T) {
	withEachTool(t, func(t *testing.T, w workspace, tool string) {
		w.write(t, "data.tf", `data "lvs_directors" "all" {}`)
		w.override(t, "provider \"lvs\" {\n  directors = { d1 = { endpoint = \"unix:///none\", tokn = \"a\" } }\n}\n")
		wantPhrases(t, w.wantExit(t, 1, tool, "validate"), `provider.lvs.directors["d1"]: there is no attribute "tokn"`)
	})
}

// Each configuration gets one misspelled name, which proves that the provider has read it. That must be its only error.
func TestShippedConfigurationsHaveNoMisspelledNames(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	for _, tool := range tools() {
		t.Run(filepath.Base(tool), func(t *testing.T) {
			t.Parallel()
			all := terraformWorkspace(t, "../examples", "")
			dirs := shippedConfigurations(t, all)
			for _, dir := range dirs {
				w := workspace{dir: filepath.Join(all.dir, dir), env: all.env}
				w.override(t, "") // some pages omit the provider's source
				w.write(t, "control.tf", serviceWithPath("control", 80, "pth"))
				w.wantExit(t, 0, tool, "get")

				output := w.wantExit(t, 1, tool, "validate", "-json")
				var result tfjson.ValidateOutput
				if err := json.NewDecoder(strings.NewReader(output[strings.Index(output, "{"):])).Decode(&result); err != nil {
					t.Fatalf("%s: %v:\n%s", dir, err, output)
				}
				if result.ErrorCount != 1 || !strings.Contains(output, "control.tf line 6") {
					t.Errorf("%s: want only the error in control.tf:\n%s", dir, output)
				}
				w.write(t, "control.tf", "") // a later configuration may call this one
			}
			t.Logf("%d configurations", len(dirs))
		})
	}
}

// shippedConfigurations adds the modules' README examples and the converter's output to a copy of examples/, which has the
// guides' code. It returns all directories with a configuration.
func shippedConfigurations(t *testing.T, all workspace) []string {
	t.Helper()
	dirs := map[string]bool{}
	add := func(dir, text string) {
		if err := os.MkdirAll(filepath.Join(all.dir, dir), 0o700); err != nil {
			t.Fatal(err)
		}
		all.write(t, filepath.Join(dir, "main.tf"), text)
		dirs[dir] = true
	}

	examples := exampleFiles(t)
	for path := range examples {
		switch dir := filepath.Dir(path); {
		case filepath.Ext(path) != ".tf":
		case filepath.Dir(dir) == "load-balancing": // each variant of this tutorial adds a file to its common one
			add(dir, examples["load-balancing/main.tf"])
		default:
			dirs[dir] = true
		}
	}
	for _, module := range modules(t) {
		configuration, services := copied(t, module)
		add("readme-"+module, strings.ReplaceAll(configuration, `"./modules/`, `"../modules/`))
		all.write(t, filepath.Join("readme-"+module, "services.yaml"), services)
	}

	converted, err := filepath.Glob("../agent/keepalived/testdata/*.tf")
	if err != nil || len(converted) == 0 {
		t.Fatalf("no converted configurations: %v", err)
	}
	for _, file := range converted {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		add("converted-"+strings.TrimSuffix(filepath.Base(file), ".tf"), string(text))
	}
	return slices.Sorted(maps.Keys(dirs))
}

func TestRemovedNameIsRejectedWithItsReplacement(t *testing.T) {
	withEachTool(t, func(t *testing.T, w workspace, tool string) {
		w.write(t, "web.tf", `resource "lvs_ipvs_settings" "all" {
  timeouts = { tcp = "1h", tcp_fin = "1m", udp = "2m" }
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  notify            = { a = { webhook = { url = "https://hooks.example.com", secret = "0123456789abcdef01234567", secret_version = 2 } } }
}`)
		wantPhrases(t, w.wantExit(t, 1, tool, "validate"),
			`"tcp" anymore: use connection_timeouts.tcp of`, `"tcp_fin" anymore: use connection_timeouts.tcp_fin of`,
			`"udp" anymore: use connection_timeouts.udp of`, `"secret" anymore: use secret_wo`, `"secret_version" anymore: use secret_wo_version`)
	})
}
