package procedures

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// A new user reads the pages in order on the same hosts, so each must work with what the previous one has left.
func TestProxyPagesWorkInOrder(t *testing.T) {
	testmark.Full(t, "TestGettingStartedEndsWithAServiceThatSurvives", "TestVIPFollowsHAProxy")
	t.Parallel()
	s := afterTutorialWith(t, haproxy)

	inTurn(t,
		step{"redirect", s.redirectHAProxy},
		step{"monitoring", s.monitorProxy},
		step{"drill", s.drill},
		step{"reboot", s.reboot},
		step{"upgrade", s.upgradeInPlace})
}

// redirectHAProxy removes the redirect again, because the client does not follow it.
func (s *site) redirectHAProxy(t *testing.T) {
	rule := strings.TrimSpace(guide(t, "proxy", "Redirect HTTP to HTTPS").blocks(t, "haproxy")[0])
	s.onBoth(t, "sed -i.good '/monitor-uri/a "+rule+"' "+haproxyConfig+"; systemctl reload haproxy")
	s.wantRedirect(t)

	s.onBoth(t, "mv "+haproxyConfig+".good "+haproxyConfig+"; systemctl reload haproxy")
	s.awaitServer(t, "d1")
}

func (s *site) monitorProxy(t *testing.T) {
	const get = "curl -sS --fail-with-body --cacert ~/.terraform.d/ca.pem https://192.0.2.12:8443"
	endpoint := guide(t, "serving", "Monitoring endpoint")
	for _, request := range []string{"/servedz", "/servedz?vrrp_instance", "/servedz?redundant"} {
		s.awaitOutput(t, admin, get+endpoint.quoted(t, request), "ok")
	}

	create := guide(t, "serving", "Prometheus").quoted(t, "lvs-agent token create")
	s.enter(t, newCommand("d1", create+" >token"), newCommand("d2", create+" --hash HASH"))
	s.run(t, admin, get+`/metrics --oauth2-bearer "$(ssh d1 sudo cat token)" | grep ^lvs_vrrp_instance_served`, `"web"} 1`)
}

// upgradeInPlace runs the command that a package runs. Package servicetest covers the packages.
func (s *site) upgradeInPlace(t *testing.T) {
	upgrade := guide(t, "upgrading", "Upgrade the agent").quoted(t, "lvs-agent upgrade")
	s.startClient(t, "d1")
	s.enter(t, newCommand("d2", upgrade), newCommand("d1", upgrade))
	s.wantSettled(t)
}
