package provider

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// unknownSite has no references between its resources, so that a test can choose their order.
const unknownSite = `
resource "terraform_data" "late" { input = { zero = 0, run = "RUN" } }
resource "lvs_vrrp_instance" "web" {
  name                   = "web"
  virtual_router_id      = 51
  interface              = "eth0"
  advertisement_interval = "500ms"
  virtual_addresses      = ["192.0.2.${100 + VIP}/24"]
  depends_on             = [AFTER_I]
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.${100 + ADDRESS}"
  port              = 80
  forwarding_method = "dr"
  quorum            = { weight = QUORUM }
  health_check      = { tcp = {} }
  sorry_server      = { address = "192.0.2.99", port = 80 }
  depends_on        = [AFTER_V]
}
resource "lvs_real_server" "web" {
  count          = 4
  virtual_server = "web"
  address        = "192.0.2.${21 + count.index}"
  port           = 80
  weight         = [WEIGHTS][count.index]
  depends_on     = [AFTER_S]
}`

// unknownSiteWith replaces placeholders. In their values, "?" is a zero that the plan does not know.
func unknownSiteWith(replacements ...string) string {
	defaults := []string{"VIP", "0", "ADDRESS", "0", "QUORUM", "2", "WEIGHTS", "1, 1, 0, 0", "AFTER_I", "", "AFTER_V", "", "AFTER_S", ""}
	hcl := strings.NewReplacer(slices.Concat(replacements, defaults)...).Replace(unknownSite)
	return strings.ReplaceAll(hcl, "?", "terraform_data.late.output.zero")
}

var (
	serversLast  = []string{"AFTER_V", "lvs_vrrp_instance.web", "AFTER_S", "lvs_virtual_server.web"}
	serversFirst = []string{"AFTER_V", "lvs_real_server.web", "AFTER_I", "lvs_virtual_server.web"}
)

func TestUnknownValuesEndLikeKnownOnes(t *testing.T) {
	t.Parallel()
	testmark.Long(t)
	const missingVIP = "removes its address|no VRRP instance"

	for name, tt := range map[string]struct {
		edit      []string
		rejection string
	}{
		"switch":       {edit: []string{"VIP", "?", "ADDRESS", "?", "WEIGHTS", "0, 0, 1, 1"}},
		"weights":      {edit: []string{"WEIGHTS", "?, ?, 1+?, 1+?"}},
		"new VIP":      {edit: []string{"VIP", "1+?", "ADDRESS", "1+?", "WEIGHTS", "0, 0, 1, 1"}},
		"quorum":       {edit: []string{"QUORUM", "1+?", "WEIGHTS", "0, 0, 1, 0"}},
		"bad switch":   {[]string{"ADDRESS", "?", "WEIGHTS", "0, 0, 1, 0"}, "quorum needs 2"},
		"bad quorum":   {[]string{"QUORUM", "3", "WEIGHTS", "1+?, 1+?, ?, ?"}, "quorum needs 3"},
		"only VIP":     {[]string{"VIP", "1", "ADDRESS", "?"}, missingVIP},
		"only address": {[]string{"VIP", "?", "ADDRESS", "1"}, missingVIP},
		"stray VIP":    {[]string{"VIP", "1+?"}, missingVIP},
	} {
		for i, order := range [][]string{serversLast, serversFirst} {
			t.Run(fmt.Sprint(name, i), func(t *testing.T) {
				t.Parallel()
				c, block := oneAgent(t)

				edit := resource.TestStep{Config: block("") + unknownSiteWith(slices.Concat(tt.edit, order, []string{"RUN", "2"})...), Check: hasNoStage(t, c)}
				if tt.rejection != "" {
					edit.ExpectError = regexp.MustCompile(strings.ReplaceAll(tt.rejection, " ", `\s+`))
				}
				original := resource.TestStep{Config: block("") + unknownSiteWith(serversLast...), Check: hasNoStage(t, c)}
				runSteps(t, original, edit, original)
			})
		}
	}
}

func hasNoStage(t *testing.T, c *client.Client) resource.TestCheckFunc {
	return func(*terraform.State) error {
		service, err := c.VirtualServers().Get(t.Context(), "web")
		if err == nil && !service.Status.StagedUntil.IsZero() {
			return fmt.Errorf("the edit is not complete: %+v", service.Status.VirtualServerState)
		}
		return err
	}
}

func TestApplyRetriesAStageWithoutForcingIt(t *testing.T) {
	t.Parallel()
	c, block := oneAgent(t)
	config := func(settings, weights string) string {
		return block(settings) + unknownSiteWith(append([]string{"WEIGHTS", weights}, serversLast...)...)
	}

	// An interrupted apply has announced an update of the virtual server, and has written only a server.
	stage := func(last byte, weight int) func() {
		return func() {
			service, err := c.VirtualServers().Get(t.Context(), "web")
			if err != nil {
				t.Fatal(err)
			}

			address, server := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, last}), 80), spec.DefaultRealServer()
			server.Weight = weight
			edit := spec.PlannedEdit{Compound: true, Updates: service.Spec.EditTag(), Weights: map[netip.AddrPort]int{address: weight}}
			intent := spec.PlanIntent{Plan: fmt.Sprint("p", last), Workspace: "other", Edit: &edit}
			_, noteErr := c.AddPlanNote(t.Context(), spec.PlanNoteRequest{Kind: spec.KindVirtualServer, Key: "web", PlanIntent: intent})

			options := client.PutOptions{Verify: true, Origin: client.Origin{Workspace: "other"}}
			_, err = client.Of(c, spec.RealServerKind).Put(t.Context(), "web/"+address.String(), server, options)
			if err := errors.Join(noteErr, err); err != nil || hasNoStage(t, c)(nil) == nil {
				t.Fatal("no stage: ", err)
			}
		}
	}

	runSteps(t,
		resource.TestStep{Config: config("", "1, 1, 0, 0")},
		resource.TestStep{PreConfig: stage(21, 0), Config: config("verify_changes = false", "0, 1, 0, 0"), PlanOnly: true},
		resource.TestStep{Config: config("", "0, 1, 0, 0"), ExpectError: regexp.MustCompile(`quorum\s+needs\s+2`)},
		resource.TestStep{PreConfig: stage(23, 1), Config: config("", "0, 1, 1, 0"), Check: hasNoStage(t, c)},
	)
}
