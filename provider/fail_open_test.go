package provider

import (
	"fmt"
	"net/netip"
	"regexp"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailOpenAndBackupAreSetImportedAndRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1")
	config := func(service, server string) string {
		return providerBlock(directors) + fmt.Sprintf(`
resource "lvs_virtual_server" "test" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  %s
}
resource "lvs_real_server" "test" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.21"
  port           = 80
  %s
}
resource "lvs_real_server" "primary" {
  virtual_server = lvs_virtual_server.test.name
  address        = "192.0.2.22"
  port           = 80
}`, service, server)
	}
	stored := func(failOpen *spec.FailOpen, backup bool) resource.TestCheckFunc {
		return func(*terraform.State) error {
			d := directors["d1"].store.Desired()
			v, server := d.VirtualServers["web"], d.RealServers["web"][netip.MustParseAddrPort("192.0.2.21:80")]
			if !spec.Equal(v.FailOpen, failOpen) || server.Backup != backup {
				return fmt.Errorf("the director has fail_open %+v and backup %t, want %+v and %t", v.FailOpen, server.Backup, failOpen, backup)
			}
			return nil
		}
	}
	runSteps(t,
		resource.TestStep{Config: config("fail_open = {}\non_failure = \"remove\"\ndrain_timeout = \"0s\"", ""),
			PlanOnly: true, ExpectError: regexp.MustCompile("fences")},
		resource.TestStep{Config: config("fail_open = {}", "backup = false"), Check: stored(&spec.FailOpen{}, false)},
		resource.TestStep{Config: config("fail_open = { below_percent = 30 }", "backup = true"), Check: stored(&spec.FailOpen{BelowPercent: 30}, true)},
		resource.TestStep{ResourceName: "lvs_virtual_server.test", ImportState: true, ImportStateId: "web",
			ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "name"},
		resource.TestStep{ResourceName: "lvs_real_server.test", ImportState: true, ImportStateId: "web/192.0.2.21:80",
			ImportStateVerify: true, ImportStateVerifyIdentifierAttribute: "address"},
		resource.TestStep{Config: config("", ""), Check: stored(nil, false)},
	)
}

// The directors derive no fail_open with anycast or a quorum. A sorry server takes its place.
func TestCompleteExamplesSetFailOpenOnlyWhereItIsNotDerived(t *testing.T) {
	t.Parallel()
	complete := regexp.MustCompile(`^([^/]+/[^/]+\.tf|modules/[^/]+/README\.md)$`)
	balances := regexp.MustCompile(`resource "lvs_virtual_server"|modules/(dns|ha-service|nat|services|source-nat|database-writer)"`)
	failsOpen := regexp.MustCompile(`fail_open += \{\}`)
	notDerived := regexp.MustCompile(`(?m)^ +quorum +=|lvs_anycast_address`)
	unsuitable := regexp.MustCompile(`(?m)^ +sorry_server +=|database-writer"`)

	checked := 0
	for name, text := range exampleFiles(t) {
		if !complete.MatchString(name) || !balances.MatchString(text) {
			continue
		}
		checked++

		if got, want := failsOpen.MatchString(text), notDerived.MatchString(text) && !unsuitable.MatchString(text); got != want {
			t.Errorf("examples/%s sets fail_open: %t, want %t", name, got, want)
		}
	}

	if checked == 0 {
		t.Error("no example was found")
	}
}
