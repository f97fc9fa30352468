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

func natService(name string, port int, attributes string) string {
	return fmt.Sprintf(`
resource "lvs_virtual_server" %[1]q {
  name              = %[1]q
  address           = "2001:db8::100"
  port              = %[2]d
  forwarding_method = "nat"
  %[3]s
}
`, name, port, attributes)
}

func TestSourceNATAndAdditionalPortsAreSetImportedRepairedAndRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	config := func(attributes string) string { return providerBlock(directors) + natService("web", 80, attributes) }
	stored := func(source *spec.SourceNAT, ports ...string) resource.TestCheckFunc {
		return func(*terraform.State) error {
			if v := directors["d1"].store.Desired().VirtualServers["web"]; !spec.Equal(v.SourceNAT, source) || fmt.Sprint(v.AdditionalPorts) != fmt.Sprint(ports) {
				return fmt.Errorf("the director has %+v and %v, want %+v and %v", v.SourceNAT, v.AdditionalPorts, source, ports)
			}
			return nil
		}
	}
	both := config("source_nat = { address = \"2001:db8::99\" }\nadditional_ports = [443, \"30000-31000\"]")
	hasBoth := stored(&spec.SourceNAT{Address: netip.MustParseAddr("2001:db8::99")}, "30000-31000", "443")
	runSteps(t,
		resource.TestStep{Config: config("source_nat = {}\nadditional_ports = []"), Check: stored(&spec.SourceNAT{})},
		resource.TestStep{Config: both, Check: hasBoth},
		resource.TestStep{Config: both, Check: hasBoth, PreConfig: func() {
			v := directors["d1"].store.Desired().VirtualServers["web"]
			v.SourceNAT, v.AdditionalPorts = nil, []string{"444"}
			directors["d1"].change("virtual_server", "web", v)
		}},
		resource.TestStep{ResourceName: "lvs_virtual_server.web", ImportState: true, ImportStateId: "web",
			ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"},
		resource.TestStep{Config: config(""), Check: stored(nil)},
	)
}

func TestOverlappingPortsFailAtPlan(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	rejected := func(reason, config string) resource.TestStep {
		return resource.TestStep{Config: providerBlock(directors) + config, PlanOnly: true, ExpectError: regexp.MustCompile(strings.ReplaceAll(reason, " ", `\s+`))}
	}
	ftp := natService("ftp", 21, `additional_ports = ["30000-31000"]`)
	runSteps(t,
		rejected("port 30500 of 2001:db8::100 also belongs to", ftp+natService("web", 30500, "")),
		rejected("port 30900-31000 of 2001:db8::100 also belongs to", ftp+natService("web", 80, `additional_ports = ["30900-40000"]`)),
		resource.TestStep{Config: providerBlock(directors) + ftp + natService("rtp", 30000, "protocol = \"udp\"\nadditional_ports = [\"30000-31000\"]")},
	)
}
