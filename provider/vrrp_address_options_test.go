package provider

import (
	"net/netip"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestVirtualAddressIsOnTheInterfaceThatIsNamed(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	with := func(lines string) string {
		return providerBlock(directors) + `
resource "lvs_vrrp_instance" "test" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24", "198.51.100.1/26"]
  members           = { d1 = {}, d2 = { priority = 90 } }
  ` + lines + `
}`
	}
	on := func(iface string) string {
		return with(`address_options = { "198.51.100.1/26" = { interface = "` + iface + `" } }`)
	}
	is := func(want string) func() {
		return func() {
			t.Helper()
			for name, d := range directors {
				v := d.store.Desired().VRRPInstances["web"]
				if first, second := v.InterfaceOf(v.VirtualAddresses[0]), v.InterfaceOf(v.VirtualAddresses[1]); first != "eth0" || second != want {
					t.Errorf("%s has the addresses on %s and %s, want eth0 and %s", name, first, second, want)
				}
			}
		}
	}
	const address = "lvs_vrrp_instance.test"
	runSteps(t,
		resource.TestStep{Config: on("eth/2"), ExpectError: errorWith(`"eth/2" is not the name of a network interface`)},
		resource.TestStep{Config: on("eth2"), PostApplyFunc: is("eth2")},
		resource.TestStep{
			ResourceName: address, ImportState: true, ImportStateId: "web", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name",
		},
		resource.TestStep{
			PreConfig: func() {
				v := directors["d2"].store.Desired().VRRPInstances["web"]
				v.AddressOptions = map[netip.Prefix]spec.AddressOptions{v.VirtualAddresses[1]: {Interface: "eth3"}}
				directors["d2"].change(spec.KindVRRPInstance, "web", v)
			},
			Config: on("eth2"),
			ConfigPlanChecks: planChecks(valueBeforePlan{address, []string{"director_status", "d2", "drift"},
				"address_options.198.51.100.1/26.interface=eth3, want eth2"}),
			PostApplyFunc: is("eth2"),
		},
		resource.TestStep{Config: on("eth3"), PostApplyFunc: is("eth3")},
		resource.TestStep{Config: with(""), PostApplyFunc: is("eth0")},
	)
}
