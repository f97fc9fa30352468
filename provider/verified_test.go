package provider

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// editedSite is a configuration whose parts have to change together. Addresses are given by their last byte.
type editedSite struct {
	form                              string
	vip, address, port, first, quorum int
}

func (s editedSite) hcl() string {
	single := `resource "lvs_real_server" "web" {
  count          = 2
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.${%s + count.index}"
  port           = lvs_virtual_server.web.port
  lifecycle { create_before_destroy = %t }
}`
	servers := map[string]string{
		"singles":               fmt.Sprintf(single, "local.first", false),
		"create_before_destroy": fmt.Sprintf(single, "local.first", true),
		"unknown": fmt.Sprintf(single, "terraform_data.first.output", false) + `
resource "terraform_data" "first" { input = local.first }`,
		"group": `resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  servers        = { for i in range(100) : "10.0.${local.first}.${i + 1}:${lvs_virtual_server.web.port}" => {} }
}`}
	return fmt.Sprintf(`
locals { first = %d }
resource "lvs_vrrp_instance" "web" {
  name                   = "web"
  virtual_router_id      = 51
  interface              = "eth0"
  advertisement_interval = "500ms"
  virtual_addresses      = ["192.0.2.%d/24"]
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.%d"
  port              = %d
  forwarding_method = "dr"
  quorum            = { weight = %d }
  health_check      = { tcp = {} }
}
%s
`, s.first, s.vip, s.address, s.port, s.quorum, servers[s.form])
}

// oneAgent starts a real agent, and returns a client and a provider block with these settings.
func oneAgent(t *testing.T) (c *client.Client, block func(settings string) string) {
	t.Helper()
	_, d, _ := agents(t)
	c, err := client.New(client.Config{Name: "d2", Endpoint: d.endpoint})
	if err != nil {
		t.Fatal(err)
	}
	return c, func(settings string) string {
		return fmt.Sprintf("provider \"lvs\" {\nendpoint = %q\n%s\n}\n", d.endpoint, settings)
	}
}

func TestEditsOfSeveralResourcesKeepTheServiceUp(t *testing.T) {
	t.Parallel()
	for _, form := range []string{"singles", "create_before_destroy", "unknown", "group"} {
		t.Run(form[:5], func(t *testing.T) {
			t.Parallel()
			c, block := oneAgent(t)
			start, err := c.Status(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			stayedUp := func(*terraform.State) error {
				status, err := c.Status(t.Context())
				if err != nil {
					return err
				}
				for e, err := range c.Events(t.Context(), start.Events.Revision) {
					if err != nil {
						return err
					}
					if e.Kind == spec.KindVirtualServer && e.State != nil && e.State.From == spec.ServiceUp {
						return fmt.Errorf("the service went down: %+v", e)
					}
					if e.Revision >= status.Events.Revision {
						break
					}
				}
				service, err := c.VirtualServers().Get(t.Context(), "web")
				if err == nil && (service.Status.State != spec.ServiceUp || !service.Status.StagedUntil.IsZero()) {
					err = fmt.Errorf("the edit is not complete: %+v", service.Status.VirtualServerState)
				}
				return err
			}
			runSteps(t,
				resource.TestStep{Config: block("") + editedSite{form, 100, 100, 80, 21, 1}.hcl()},
				resource.TestStep{Config: block("") + editedSite{form, 100, 100, 80, 31, 1}.hcl(), Check: stayedUp},
				resource.TestStep{Config: block("") + editedSite{form, 101, 101, 81, 41, 1}.hcl(), Check: stayedUp},
			)
		})
	}
}

func TestRejectionNamesTheOverrideWhichThenApplies(t *testing.T) {
	t.Parallel()
	_, block := oneAgent(t)
	rejected := func(reason string) *regexp.Regexp {
		return regexp.MustCompile(`(?s)` + strings.ReplaceAll(reason+".*verify_changes = false", " ", `\s+`))
	}
	runSteps(t,
		resource.TestStep{Config: block("") + editedSite{"singles", 100, 100, 80, 21, 1}.hcl()},
		resource.TestStep{Config: block("") + editedSite{"singles", 101, 101, 80, 21, 1}.hcl(), PlanOnly: true, ExpectNonEmptyPlan: true},
		resource.TestStep{Config: block("") + editedSite{"singles", 101, 100, 80, 21, 1}.hcl(), ExpectError: rejected("removes its address")},
		resource.TestStep{Config: block("") + editedSite{"singles", 100, 100, 80, 21, 3}.hcl(), ExpectError: rejected("the quorum needs 3")},
		resource.TestStep{Config: block("verify_changes = false") + editedSite{"singles", 100, 100, 80, 21, 3}.hcl()},
	)
}

func TestTypoInTheVirtualServerOfServersLeavesThemInService(t *testing.T) {
	t.Parallel()
	c, block := oneAgent(t)
	right := block("") + editedSite{"singles", 100, 100, 80, 21, 1}.hcl()
	runSteps(t,
		resource.TestStep{Config: right},
		resource.TestStep{Config: replaceOnce(t, right, "lvs_virtual_server.web.name", `"wbe"`), ExpectError: regexp.MustCompile("wbe")},
		resource.TestStep{Config: right, PreConfig: func() {
			if service, err := c.VirtualServers().Get(t.Context(), "web"); err != nil || service.Status.LiveWeight != 2 {
				t.Errorf("after the failed apply: %+v, %v", service, err)
			}
		}},
	)
}

func TestServiceLeavesADirectorOnlyAfterItsVIP(t *testing.T) {
	t.Parallel()
	_, d2, block := agents(t) // they do not share a network, so both become active
	c, err := client.New(client.Config{Name: "d2", Endpoint: d2.endpoint})
	if err != nil {
		t.Fatal(err)
	}
	awaitVIP := func() {
		lab.Eventually(t, "d2 serves", func() bool {
			s, err := c.Snapshot(t.Context())
			return err == nil && serving.Cluster{"d2": s}.Served("web").Verdict == spec.VerdictYes
		})
	}
	const member = ", d2 = { priority = 100 }"
	both := block + replaceOnce(t, editedSite{"group", 100, 100, 80, 21, 1}.hcl(),
		"  interface ", "members = { d1 = { priority = 150 }"+member+" }\ninterface ")
	service := regexp.MustCompile(`(?m)^  (forwarding_method|servers) `).ReplaceAllString(both, "directors = [\"d1\"]\n$0")
	runSteps(t,
		resource.TestStep{Config: both},
		resource.TestStep{PreConfig: awaitVIP, Config: service, ExpectError: regexp.MustCompile(`d2 has the VIP`)},
		resource.TestStep{Config: replaceOnce(t, service, member, "")},
	)
}
