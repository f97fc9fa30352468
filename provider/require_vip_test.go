package provider

import (
	"fmt"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRequireVIPIsSetChangedImportedAndRestored(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := func(method, attribute string) string {
		return providerBlock(directors) + fmt.Sprintf(`
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = %q
  health_check      = { tcp = {}, %s }
}`, method, attribute)
	}
	stored := func(want bool) func() {
		return func() {
			for name, d := range directors {
				if got := d.store.Desired().VirtualServers["web"].HealthCheck.RequiresVIP(); got != want {
					t.Errorf("require_vip on %s is %t, want %t", name, got, want)
				}
			}
		}
	}
	drift := func() {
		v := directors["d2"].store.Desired().VirtualServers["web"]
		v.HealthCheck = new(*v.HealthCheck)
		v.HealthCheck.RequireVIP = nil
		directors["d2"].change(spec.KindVirtualServer, "web", v)
	}
	required := config("dr", "require_vip = true")
	runSteps(t,
		resource.TestStep{Config: config("nat", "require_vip = true"), PlanOnly: true, ExpectError: errorWith("real servers do not have the VIP")},
		resource.TestStep{Config: required, PostApplyFunc: stored(true)},
		resource.TestStep{
			ResourceName: "lvs_virtual_server.test", ImportState: true, ImportStateId: "web", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name",
		},
		resource.TestStep{PreConfig: drift, Config: required, PostApplyFunc: stored(true)},
		resource.TestStep{Config: config("dr", ""), PostApplyFunc: stored(false)},
	)
}
