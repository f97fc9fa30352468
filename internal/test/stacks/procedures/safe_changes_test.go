package procedures

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The guide's procedures for real servers need IPVS, which the containers may lack.
func TestSafeChangesGuide(t *testing.T) {
	testmark.Full(t, "TestWhatIsRolledBackIfTrafficStops", "TestVIPMoves")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t, step{"rollback", s.rollBack}, step{"moving a VIP", s.moveVIP}, step{"overriding verification", s.overrideVerification})
}

func (s *site) rollBack(t *testing.T) {
	s.edit(t, "members =", "accept_mode = false\nmembers =")
	s.runWithStatus(t, admin, "terraform apply", 1, "the change was rolled back: connections from d2 to 192.0.2.100:")

	s.startClient(t, "d1")
	s.edit(t, "accept_mode = false\n", "")
	s.wantSettled(t)
}

const secondInstance = `resource "lvs_vrrp_instance" "second" {
  name              = "second"
  virtual_router_id = 52
  interface         = var.interface
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = [80]
  track_scripts     = { (lvs_check_script.unit.name) = { weight = -60 } }
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}`

func (s *site) moveVIP(t *testing.T) {
	s.startClient(t, "d1")
	s.edit(t, "192.0.2.100/24", "192.0.2.101/24")
	s.write(t, "second.tf", secondInstance)

	s.run(t, admin, "terraform apply", "1 added, 1 changed")
	s.run(t, "d1", clusterStatus, "VIP 192.0.2.100 (second)")
	s.wantSettled(t)
}

func (s *site) overrideVerification(t *testing.T) {
	s.edit(t, "nginx.service", "absent.service")
	s.runWithStatus(t, admin, "terraform apply", 1, "absent.service does not exist")
	must(t, s.AwaitAllIsWell(t.Context()))

	wantOutput(t, s.follow(t, "safe-changes", "Overriding verification"), "1 changed")
	s.awaitOutput(t, "d1", clusterStatus, "not known to be served", "absent.service does not exist") // the proxy still runs

	s.edit(t, "absent.service", "nginx.service")
	s.run(t, admin, "terraform apply", "1 changed")
}
