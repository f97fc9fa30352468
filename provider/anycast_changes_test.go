package provider

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const rackPeer = `
resource "lvs_bgp_peer" "rack" {
  name      = "rack"
  address   = "192.0.2.2"
  remote_as = 65000
  local_as  = 65001
  directors = ["d2"]
}
`

func TestAddressMayNameARouterOfOtherDirectors(t *testing.T) {
	t.Parallel()
	config := providerBlock(newDirectors(t, "d1", "d2")) + rackPeer +
		strings.Replace(anycastConfig, "router.name]", "router.name, lvs_bgp_peer.rack.name]", 1)
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{Config: strings.Replace(config, "lvs_bgp_peer.rack.name", `"typo"`, 1), ExpectError: errorWith(`BGP peer "typo" does not exist`)},
	)
}

const uplinkPeers = `
resource "lvs_bgp_peer" "uplink" {
  for_each  = toset(["eth0", "eth1"])
  name      = each.key
  address   = "fe80::1"
  interface = each.key
  remote_as = 65000
  local_as  = 65001
}

resource "lvs_bgp_peer" "core" {
  name         = "core"
  address      = "192.0.2.1"
  remote_as    = 65000
  local_as     = 65001
  multihop     = 3
  ttl_security = true
}
`

func TestPathToARouterIsImportedAndRestored(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + uplinkPeers
	edit := func(name string, change func(*spec.BGPPeer)) resource.TestStep {
		var before spec.BGPPeer
		return resource.TestStep{
			PreConfig: func() {
				before = directors["d2"].store.Desired().BGPPeers[name]
				v := before
				change(&v)
				directors["d2"].change(spec.KindBGPPeer, name, v)
			},
			Config: config,
			Check: func(*terraform.State) error {
				if got := directors["d2"].store.Desired().BGPPeers[name]; !spec.Equal(got, before) {
					return fmt.Errorf("the drift of %s remains", name)
				}
				return nil
			},
		}
	}
	runSteps(t,
		resource.TestStep{Config: config},
		edit("core", func(v *spec.BGPPeer) { v.TTLSecurity = false }),
		edit("core", func(v *spec.BGPPeer) { v.Multihop = 0 }),
		edit("eth1", func(v *spec.BGPPeer) { v.Interface = "eth2" }),
		resource.TestStep{Config: strings.Replace(config, `for_each  = toset(["eth0", "eth1"])`, `for_each = toset([])`, 1)},
		resource.TestStep{
			ResourceName: "lvs_bgp_peer.core", ImportState: true, ImportStateId: "core", ImportStateVerify: true,
			ImportStateVerifyIdentifierAttribute: "name",
		},
	)
}

func TestRouterIDChangesOnAllPeersTogether(t *testing.T) {
	t.Parallel()
	config := providerBlock(newDirectors(t, "d1", "d2")) +
		strings.ReplaceAll(anycastConfig+rackPeer, "= 65001", "= 65001\nrouter_ids = { d2 = \"192.0.2.91\" }")
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{Config: strings.Replace(config, "2.91", "2.92", 1), PlanOnly: true, ExpectError: errorWith("a director has only one")},
		resource.TestStep{Config: strings.ReplaceAll(config, "2.91", "2.92")},
	)
}

func TestLastHealthyAnycastDirectorIsNotRemoved(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + anycastConfig
	runSteps(t,
		resource.TestStep{Config: config},
		resource.TestStep{
			PreConfig:   func() { directors["d2"].setAnycast(spec.AnycastLastResort) },
			Config:      strings.Replace(config, `communities = ["65000:100"]`, `directors = ["d2"]`, 1),
			ExpectError: errorWith("no remaining director advertises 203.0.113.100"),
		},
	)
}

func TestSeparatePeerResourcesTakeTurns(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	config := providerBlock(directors) + strings.NewReplacer(
		`source_addresses = { d2 = "192.0.2.12" }`, "count = 2\ndirectors = [\"d${count.index + 1}\"]",
		"[lvs_bgp_peer.router.name]", "lvs_bgp_peer.router[*].name").Replace(anycastConfig)
	var restarting atomic.Int32
	slowRestart := func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "bgp-peers") && !r.URL.Query().Has("dry_run") {
			if restarting.Add(1) > 1 {
				t.Error("both directors restart their sessions at the same time")
			}
			time.Sleep(300 * time.Millisecond)
			restarting.Add(-1)
		}
		return false
	}
	runSteps(t, resource.TestStep{Config: config}, resource.TestStep{
		PreConfig: func() { directors["d1"].setFault(slowRestart); directors["d2"].setFault(slowRestart) },
		Config:    strings.Replace(config, `"30s"`, `"40s"`, 1),
	})
}
