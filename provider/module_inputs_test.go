package provider

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-framework/resource"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ipvs"
)

const modulesDir = "../examples/modules"

// moduleText returns the concatenated files of a module that match a pattern.
func moduleText(t *testing.T, module, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(modulesDir, module, pattern))
	if err != nil {
		t.Fatal(err)
	}

	var all []byte
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, text...)
	}
	return string(all)
}

// commonInputs returns the files that a module must share, and the module that has the originals.
func commonInputs(t *testing.T, module string) (original string, files []string) {
	t.Helper()
	switch text := moduleText(t, module, "*.tf"); {
	case strings.Contains(text, `resource "lvs_virtual_server"`):
		return "ha-service", []string{"common_ipvs.tf"}
	case strings.Contains(text, `variable "networks"`):
		return "proxy-pair", []string{"common.tf"}
	case strings.Contains(text, `resource "lvs_vrrp_instance"`):
		return "proxy-pair", []string{"common.tf", "common_network.tf"}
	}
	return "", nil
}

func TestCommonInputsOfModulesAreIdenticalAndDocumented(t *testing.T) {
	t.Parallel()
	for _, module := range modules(t) {
		original, files := commonInputs(t, module)
		for _, file := range files {
			if diff := cmp.Diff(moduleText(t, original, file), moduleText(t, module, file)); diff != "" {
				t.Errorf("%s/%s is not a copy of the file in %s (-want +got):\n%s", module, file, original, diff)
			}
		}
	}

	for _, file := range []string{"proxy-pair/common.tf", "proxy-pair/common_network.tf", "ha-service/common_ipvs.tf"} {
		if rows := described(t, filepath.Join(modulesDir, file)); !strings.Contains(moduleText(t, ".", "README.md"), rows) {
			t.Errorf("the README of the modules lacks these rows for %s:\n%s", file, rows)
		}
	}
}

func TestDatabaseModulesConnectAlike(t *testing.T) {
	t.Parallel()
	if diff := cmp.Diff(moduleText(t, "database-primary", "connection.tf"), moduleText(t, "database-writer", "connection.tf")); diff != "" {
		t.Errorf("the copies of connection.tf differ:\n%s", diff)
	}
}

// moduleWorkspace has a copy of only that module, and a provider with the directors d1, d2 and d3.
func moduleWorkspace(t *testing.T, module string) workspace {
	t.Helper()
	w := newWorkspace(t, buildProvider(t), filepath.Join(modulesDir, module), "")
	w.write(t, "provider.tf", providerBlock(newDirectors(t, "d1", "d2", "d3")))

	required := regexp.MustCompile(`(?ms)^variables \{\n(.*?)^\}`).FindStringSubmatch(moduleText(t, module, "tests/directors.tftest.hcl"))
	if required == nil {
		t.Fatalf("the tests of %s set no variables", module)
	}
	w.write(t, "terraform.tfvars", required[1])
	return w
}

func wantPhrases(t *testing.T, output string, phrases ...string) {
	t.Helper()
	line := strings.Join(strings.Fields(output), " ")
	for _, phrase := range phrases {
		if !strings.Contains(line, phrase) {
			t.Fatalf("the output lacks %q:\n%s", phrase, output)
		}
	}
}

const (
	moduleSecret = "a-secret-of-more-than-thirty-two-bytes"

	networkInputs = `
virtual_router_id    = 51
virtual_address      = "2001:db8::100/64"
additional_addresses = ["192.0.2.101/24", "2001:db8::101/64"]
interface            = "eth0"
interfaces           = { d2 = "eth1" }
unicast_addresses    = { d1 = "2001:db8::11", d2 = "2001:db8::12" }
`

	gatewayInputs = `
networks             = { inside = { interface = "eth0", virtual_router_id = 51, virtual_address = "2001:db8::100/64" } }
additional_addresses = { inside = ["192.0.2.101/24", "2001:db8::101/64"] }
interfaces           = { inside = { d2 = "eth1" } }
unicast_addresses    = { inside = { d1 = "2001:db8::11", d2 = "2001:db8::12" } }
`

	instanceInputs = `
priorities             = { d1 = 150, d2 = 100 }
advertisement_interval = "200ms"
preempt                = true
preempt_delay          = "7s"
yield_on               = ["network"]
virtual_mac            = true
unicast_minimum_ttl    = 254
auth_key               = "` + moduleSecret + `"
auth_key_id            = 3
auth_anti_replay       = "monotonic"
track_scripts          = { disk = { weight = -71 } }
track_interfaces       = { eth1 = { weight = -72 } }
notify                 = { chat = { webhook = { url = "http://127.0.0.1:1/chat", secret_wo_version = 1 } } }
notify_secrets         = { chat = "` + moduleSecret + `" }
meant                  = ["not_redundant"]
`
)

func TestCommonInputsOfModulesReachTheInstance(t *testing.T) {
	t.Parallel()
	for _, module := range modules(t) {
		if original, _ := commonInputs(t, module); original != "proxy-pair" {
			continue
		}

		t.Run(module, func(t *testing.T) {
			t.Parallel()
			network := networkInputs
			if module == "gateway" {
				network = gatewayInputs
			}

			w := moduleWorkspace(t, module)
			w.write(t, "test.auto.tfvars", network+instanceInputs)
			wantPhrases(t, w.must(t, "plan"),
				`virtual_addresses = [ + "fe80::5e:33/64", + "2001:db8::100/64", + "2001:db8::101/64", ]`, `address = "192.0.2.101/24"`,
				`interface = "eth1" + priority = 100 + unicast_address = "2001:db8::12"`, "unicast = true", "unicast_minimum_ttl = 254",
				`advertisement_interval = "200ms"`, `preempt_delay = "7s"`, `yield_on = [ + "network", ]`, "virtual_mac = true",
				"active_key = 3", `anti_replay = "monotonic"`, "weight = -71", "weight = -72", "1/chat", `+ "not_redundant",`)
		})
	}
}

func TestModulesRejectMisspelledInputs(t *testing.T) {
	t.Parallel()
	for module, mistakes := range map[string]map[string]string{
		"proxy-pair": {
			`track_scripts = { a = { wieght = 1 } }`:          `track_scripts["a"]:`,
			`track_interfaces = { a = { invert = true } }`:    `track_interfaces["a"]:`,
			`notify = { a = { webhook = { uri = "text" } } }`: `notify["a"].webhook:`,
			`interfaces = { D2 = "eth1" }`:                    "Each key of interfaces",
			`unicast_addresses = { d1 = "192.0.2.11" }`:       "The keys of unicast_addresses",
			`auth_key = "text"`:                               "no effect without auth_key_id",
		},
		"kubernetes-api": {`notify_secrets = { a = "text" }`: "must name a hook"},
		"gateway": {
			`additional_addresses = { dmz = [] }`:                    "Each key of additional_addresses must be a name in networks",
			`interfaces = { inside = { D2 = "eth1" } }`:              "each key of interfaces must be a director",
			`unicast_addresses = { inside = { d1 = "192.0.2.11" } }`: "the keys of unicast_addresses must be the directors",
		},
		"ha-service": {`meant = ["service_dwn"]`: `got: "service_dwn"`},
	} {
		t.Run(module, func(t *testing.T) {
			t.Parallel()
			var inputs, messages []string
			for input, message := range mistakes {
				inputs, messages = append(inputs, input), append(messages, message)
			}

			w := moduleWorkspace(t, module)
			w.write(t, "test.auto.tfvars", strings.Join(inputs, "\n"))
			output, _ := w.terraform(t, "plan")
			wantPhrases(t, output, append(messages, "Error: ")...)
		})
	}
}

// The provider does not read .tfvars files, so each of these errors comes from the module. A row has one mistake for each
// variable, because the first error of a variable hides the others.
func TestModulesRejectUnknownKeysAtEveryLevel(t *testing.T) {
	t.Parallel()
	const (
		failOpen = `fail_open = { oops_1 = 1 }`
		clients  = `clients = { allow = ["10.0.0.0/8"], oops_2 = 1, rate = { per_second = 1, oops_3 = 1 } }`
		servers  = `servers = { "192.0.2.21:80" = { oops_4 = true } }`
		network  = `virtual_router_id = 51, virtual_address = "192.0.2.1/24", interface = "eth0"`
		service  = `port = 80, servers = ["192.0.2.21:80"]`
	)
	for _, c := range []struct {
		module string
		inputs []string
	}{
		{"ha-service", []string{failOpen, clients, `persistence = { oops_5 = 1 }`, `quorum = { oops_6 = 1 }`,
			`sorry_server = { address = "192.0.2.9", port = 80, oops_7 = 1 }`}},
		{"ha-service", []string{servers}},
		{"nat", []string{failOpen, clients}},
		{"nat", []string{servers}},
		{"nat", []string{`outside = { ` + network + `, oops_5 = 1 }`, `inside = { ` + network + `, oops_6 = 1 }`}},
		{"source-nat", []string{failOpen, clients}},
		{"source-nat", []string{servers}},
		{"dns", []string{failOpen, clients}},
		{"dns", []string{`question = { name = "example.com", oops_5 = "A" }`}},
		{"services", []string{`services = { a = { ` + service + `, oops_5 = 1 }, b = { ` + service + `, oops_6 = 1 } }`}},
		{"services", []string{`services = { a = { ` + service + `, ` + failOpen + `, ` + clients + ` } }`}},
		{"services", []string{`services = { a = { ` + service + `, health_check = { dns = { name = "a", oops_5 = 1 } } } }`}},
		{"services", []string{`services = { a = { port = 80, ` + servers + ` } }`}},
		{"database-writer", []string{`writer_check = { oops_5 = 1 }`}},
		{"gateway", []string{`networks = { inside = { ` + network + `, oops_5 = 1 } }`}},
		{"cloud-init", []string{`directors = { d1 = { oops_5 = 1 } }`, `ca = { cert_pem = "a", private_key_pem = "b", oops_6 = 1 }`}},
	} {
		for _, tool := range tools() {
			t.Run(c.module+" with "+filepath.Base(tool), func(t *testing.T) {
				t.Parallel()
				w := terraformWorkspace(t, filepath.Join(modulesDir, c.module), "")
				if c.module == "cloud-init" {
					w.write(t, "terraform.tfvars", fmt.Sprintf("package_url = \"file:///a.deb\"\npackage_sha256 = %q", strings.Repeat("0", 64)))
				} else {
					w = moduleWorkspace(t, c.module)
				}

				inputs := strings.Join(c.inputs, "\n")
				w.write(t, "test.auto.tfvars", inputs)
				output := strings.Join(strings.Fields(w.wantExit(t, 1, tool, "plan")), " ")
				for _, key := range regexp.MustCompile(`oops_\d`).FindAllString(inputs, -1) {
					if !strings.Contains(output, "has no key "+key) && !strings.Contains(output, `no attribute "`+key) {
						t.Errorf("no error names %s:\n%s", key, output)
					}
				}
			})
		}
	}
}

func TestServicesModulePassesEveryAttributeOfAVirtualServer(t *testing.T) {
	t.Parallel()
	var described resource.SchemaResponse
	ipvs.NewVirtualServerResource().Schema(t.Context(), resource.SchemaRequest{}, &described)

	text := moduleText(t, "services", "main.tf")
	for name, a := range described.Schema.Attributes {
		isPassed := regexp.MustCompile(`(?m)^  ` + name + ` += .*each\.`).MatchString(text)
		if !isPassed && (a.IsOptional() || a.IsRequired()) {
			t.Errorf("an entry cannot set %s", name)
		}
	}
}

// An object type would drop an unknown key before the module could see it.
func TestNoInputOfAModuleHasAnObjectType(t *testing.T) {
	t.Parallel()
	for _, module := range modules(t) {
		if strings.Contains(moduleText(t, module, "*.tf"), "object(") {
			t.Errorf("%s has an object type: use any, and check the keys", module)
		}
	}
}

// The check script exists only in the plan. The second hook is partly unknown, which must not fail the plan.
func TestPlanOfAModuleWarnsOfAHookThatStartsItsService(t *testing.T) {
	t.Parallel()
	const call = `
module "vip%[1]d" {
  source            = "./proxy-pair"
  name              = "vip%[1]d"
  virtual_router_id = %[1]d
  virtual_address   = "192.0.2.%[1]d/24"
  priorities        = { d1 = 150, d2 = 100 }
  unit              = "haproxy.service"
  notify            = { up = %s }
}
`
	w := newWorkspace(t, buildProvider(t), modulesDir, "")
	w.write(t, "main.tf", `terraform {
  required_providers { lvs = { source = "lvs-director/lvs" } }
}
`+providerBlock(newDirectors(t, "d1", "d2"))+
		fmt.Sprintf(call, 101, `{ command = ["/usr/bin/systemctl", "start", "haproxy"], states = ["active"] }`)+
		fmt.Sprintf(call, 102, `{ webhook = { url = "http://127.0.0.1:1/${uuid()}" } }`))

	w.must(t, "get")
	wantPhrases(t, w.must(t, "plan"), `hook "up" starts haproxy`, `check script "vip101-unit"`, `meant = ["hook_starts_tracked"]`)
}

// A code that the guide lists and the modules send to the wrong resource fails validation.
func TestIPVSModulesAcceptEverySuppressibleCode(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../templates/guides/warnings.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}

	var codes []string
	for _, row := range regexp.MustCompile("(?m)^\\| `([^|]+)` \\| `lvs_.*$").FindAllSubmatch(guide, -1) {
		for code := range strings.SplitSeq(string(row[1]), "`, `") {
			codes = append(codes, fmt.Sprintf("%q", code))
		}
	}

	w := moduleWorkspace(t, "ha-service")
	w.write(t, "test.auto.tfvars", "sysctls = { ip_forward = true }\nmeant = ["+strings.Join(codes, ", ")+"]")
	wantPhrases(t, w.must(t, "plan"), append(codes, `"service_down"`, "ip_forward = true")...)
}
