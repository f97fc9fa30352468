package provider

import (
	"fmt"
	"strings"
	"testing"
)

// CI also runs the tests whose names begin with TestConcurrent under the race detector. They keep the provider in this
// process, so that it is instrumented.

// twoOfEach has two independent resources of each kind, so that every step of their lifecycle overlaps.
const twoOfEach = `
resource "lvs_ipvs_settings" "all" {
  connection_timeouts = { tcp = "${local.version}m" }
}
resource "lvs_check_script" "all" {
  count   = 2
  name    = "script${count.index}"
  command = ["/scripts/ping", local.version]
}
resource "lvs_vrrp_instance" "all" {
  count             = 2
  name              = "${local.name}${count.index}"
  virtual_router_id = count.index + 1
  interface         = "eth0"
  virtual_addresses = ["192.0.2.10${count.index}/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 + local.version } }
}
resource "lvs_bgp_peer" "all" {
  count     = 2
  name      = "router${count.index}"
  address   = "192.0.2.${count.index + 1}"
  remote_as = 65100 + local.version
  local_as  = 65001
}
resource "lvs_anycast_address" "all" {
  count          = 2
  name           = "anycast-${local.name}${count.index}"
  addresses      = ["203.0.113.10${count.index}"]
  peers          = lvs_bgp_peer.all[*].name
  withdraw_delay = "0s"
}
resource "lvs_virtual_server" "all" {
  count             = 3
  name              = "${local.name}${count.index}"
  address           = "192.0.2.100"
  port              = 80 + count.index
  forwarding_method = "nat"
}
resource "lvs_real_server" "all" {
  count          = 2
  virtual_server = lvs_virtual_server.all[2].name
  address        = "10.0.0.${count.index + local.version}"
  port           = 80
}
resource "lvs_real_server_group" "all" {
  count          = 2
  virtual_server = lvs_virtual_server.all[count.index].name
  servers        = { "10.0.0.${local.version}:80" = {} }
}
`

func TestConcurrentChangesOfEveryKind(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := inProcess(t, "", providerBlock(directors))
	for i, name := range []string{"old", "new"} {
		w.run(t, fmt.Sprintf("locals {\nname = %q\nversion = %d\n}", name, i+1)+twoOfEach, "apply", "-auto-approve")
	}
	w.must(t, "plan", "-detailed-exitcode")
	w.must(t, "destroy", "-auto-approve", "-refresh=false")
	wantEmpty(t, directors)
}

func TestConcurrentChangesThatADirectorMisses(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := inProcess(t, "", providerBlock(directors, warnOfUnreachable))
	w.run(t, twoServers().hcl(), "apply", "-auto-approve")
	directors["d1"].setFault(hangUp)
	w.run(t, strings.ReplaceAll(twoServers().hcl(), "192.0.2.2", "192.0.2.3"), "apply", "-auto-approve")
	directors["d1"].setFault(nil)
	w.must(t, "apply", "-auto-approve")
	wantServing(t, directors, 31, 32)
}

func TestConcurrentSwapOfVIPs(t *testing.T) {
	t.Parallel()
	s := newMovingSiteIn(t, inProcess, vipObject("a", "", 100)+vipObject("b", "", 101))
	s.keepHolding(t)
	s.run(t, vipObject("a", "", 101)+vipObject("b", "", 100), "apply", "-auto-approve")
	s.wantSettled(t)
}
