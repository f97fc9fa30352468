package provider

import (
	"fmt"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func localCheck(body string) string {
	return "resource \"lvs_check_script\" \"test\" {\n  name = \"db\"\n" + body + "\n}\n"
}

func TestBuiltInChecksAreSetChangedAndImported(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	block := providerBlock(directors)
	database := func(version int) string {
		return block + localCheck(fmt.Sprintf(`postgresql = { port = 5432, user = "lvs", role = "primary", password_wo = "secret-%d", password_wo_version = %[1]d }`, version))
	}
	password := func(want string) func() {
		return func() {
			for name, d := range directors {
				if got := string(d.store.Desired().CheckScripts["db"].PostgreSQL.Password); got != want {
					t.Errorf("the password on %s is %q, want %q", name, got, want)
				}
			}
		}
	}
	imports := resource.TestStep{ResourceName: "lvs_check_script.test", ImportState: true, ImportStateId: "db", ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"}
	runSteps(t,
		resource.TestStep{Config: block + localCheck(`http = { port = 8404, path = "/healthz" }`)}, imports,
		resource.TestStep{Config: block + localCheck(`unit = "haproxy.service"`)}, imports,
		resource.TestStep{Config: database(1)},
		resource.TestStep{Config: database(2), PreConfig: password("secret-1")},
		resource.TestStep{Config: database(2), PreConfig: password("secret-2"), ConfigPlanChecks: noChanges()}, imports,
		resource.TestStep{Config: block + localCheck("redis = { port = 6379 }\nmysql = { port = 3306, user = \"lvs\", database = \"shop\" }")}, imports,
	)
}

func TestInvalidBuiltInCheckFailsAtPlanWithItsPath(t *testing.T) {
	t.Parallel()
	block := providerBlock(newDirectors(t, "d1", "d2"))
	for body, want := range map[string]string{
		`http = { path = "/healthz" }`:                         "http.port: a port is required",
		`unit = "haproxy"`:                                     "write haproxy.service",
		`mysql = { port = 3306, user = "a", role = "master" }`: "mysql.role:",
	} {
		wantRejection(t, block+localCheck(body), want)
	}
}

func TestConvergingHookAndProvingTrackerAreSetAndRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	instance := func(attributes string) string {
		return providerBlock(directors) + `
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
` + attributes + "\n}"
	}
	full := instance(`
  service_ports    = [443, "53/udp"]
  yield_on         = ["service"]
  track_interfaces = { eth1 = { proves_service = true } }
  notify = { move = { command = ["/scripts/move"], retry = true, repeat = "60s", secret = { value_wo = "token", value_wo_version = 1 } } }`)
	runSteps(t,
		resource.TestStep{Config: full},
		resource.TestStep{Config: full, ConfigPlanChecks: noChanges(), PreConfig: func() {
			if hook := directors["d2"].store.Desired().VRRPInstances["web"].Notify["move"]; !hook.Retry || hook.Secret.Value != "token" {
				t.Errorf("the hook is %+v", hook)
			}
			if v := directors["d2"].store.Desired().VRRPInstances["web"]; !v.YieldsOn(spec.YieldOnService) {
				t.Errorf("yield_on is %q", v.YieldOn)
			}
		}},
		resource.TestStep{Config: instance(`notify = { move = { command = ["/scripts/move"], retry = false, repeat = "0s" } }`)},
	)
}
