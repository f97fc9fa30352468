package provider

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	pairInstance = `
resource "lvs_vrrp_instance" "old" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
}`
	pairSettings = `
resource "lvs_ipvs_settings" "old" {
  connection_sync = { interface = "eth0", sync_id = 51 }
}`
)

func TestPlanWarnsOnlyOfWhatARefactoringLoses(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors, w, apply := tolerantPair(t)
	w.write(t, "pair.tf", pairInstance+pairSettings)
	syncedOnlyBySettings := twoServers()
	syncedOnlyBySettings.plain = true
	apply(syncedOnlyBySettings)
	makeActive(directors, "d1")
	for _, d := range directors {
		d.setConnections(map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})
	}

	relabeled := func(edits ...string) string {
		return strings.NewReplacer(append(edits, `"old"`, `"new"`)...).Replace(pairInstance + pairSettings)
	}
	const releases = "The Resource of VRRP Instance web Releases 192.0.2.100"
	for _, test := range []struct{ config, want string }{
		{relabeled(), ""},
		{relabeled(`"web"`, `"www"`, "51", "52"), ""},
		{relabeled(`"web"`, `"www"`), releases},
		{relabeled("150", "50"), "VRRP Instance web Fails Over Once"},
		{"", "IPVS Settings Resource Gives Up Connection Sync; " + releases},
	} {
		w.write(t, "pair.tf", test.config)
		wantCost(t, w, test.want)
	}
}

func TestPlanWarnsThatCatchingUpMovesTheVIP(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	directors, w, apply := tolerantPair(t)
	w.write(t, "pair.tf", pairInstance)
	apply(twoServers())
	makeActive(directors, "d2")
	for _, d := range directors {
		d.setConnections(map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0, "192.0.2.23:80": 0})
	}

	const failsBack = "VRRP Instance web Fails Back to d1"
	d1, more := directors["d1"], layout{service: "web", form: "for_each", servers: []int{21, 22, 23}}
	d1.setFault(hangUp)
	apply(more)
	d1.setFault(nil)
	wantCost(t, w, failsBack)

	apply(more)
	wantCost(t, w, "")

	// No director records a service that was deleted outside Terraform.
	for _, key := range serversOn(d1) {
		d1.change(spec.KindRealServer, key, nil)
	}
	d1.change(spec.KindVirtualServer, "web", nil)
	wantCost(t, w, failsBack)
}
