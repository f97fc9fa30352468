package provider

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestClientsAreSetImportedRepairedAndRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	config := func(attributes string) string {
		return providerBlock(directors) + natService("web", 80, attributes) + `resource "terraform_data" "late" { input = "2001:DB8:2::/48" }`
	}
	stored := func(want string) resource.TestCheckFunc {
		return func(*terraform.State) error {
			if got, err := spec.Encode(directors["d1"].store.Desired().VirtualServers["web"].Clients); err != nil || strings.TrimSpace(string(got)) != want {
				return fmt.Errorf("the director has %s, want %s", got, want)
			}
			return nil
		}
	}
	rejected := func(allow, reason string) resource.TestStep {
		return resource.TestStep{Config: config("clients = { allow = " + allow + " }"), PlanOnly: true, ExpectError: regexp.MustCompile(strings.ReplaceAll(reason, " ", `\s+`))}
	}
	limited := config(`clients = { allow = ["2001:db8:3::/48", "2001:db8::/32"], rate = { per_second = 5, burst = 9 } }`)
	isLimited := stored(`{"allow":["2001:db8:3::/48","2001:db8::/32"],"rate":{"per_second":5,"burst":9}}`)
	runSteps(t,
		rejected(`[]`, "would reject every client"),
		rejected(`["::/0", "10.0.0.0/8"]`, "10.0.0.0/8 is not IPv6"),
		resource.TestStep{Config: config(`clients = { allow = [terraform_data.late.output] }`), Check: stored(`{"allow":["2001:db8:2::/48"]}`)},
		resource.TestStep{Config: limited, Check: isLimited},
		resource.TestStep{Config: limited, Check: isLimited, PreConfig: func() {
			v := directors["d1"].store.Desired().VirtualServers["web"]
			v.Clients = &spec.Clients{Allow: []netip.Prefix{netip.MustParsePrefix("::/0")}}
			directors["d1"].change("virtual_server", "web", v)
		}},
		resource.TestStep{ResourceName: "lvs_virtual_server.web", ImportState: true, ImportStateId: "web",
			ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"},
		resource.TestStep{Config: config(""), Check: stored("null")},
	)
}
