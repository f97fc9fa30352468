package procedures

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/proxy"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// A new user reads the pages in order on the same hosts, so each must work with what the previous one has left.
func TestProxyPagesWorkInOrder(t *testing.T) {
	testmark.Full(t, "TestGettingStartedEndsWithAServiceThatSurvives", "TestVIPFollowsHAProxy")
	t.Parallel()
	s := exampleSite{site: afterTutorial(t), example: "proxy-pair", stack: proxy.HAProxy()}

	inTurn(t,
		step{"proxy", s.replaceTutorial},
		step{"monitoring", s.monitorProxy},
		step{"drill", s.drillProxy},
		step{"reboot", s.rebootProxy},
		step{"upgrade", s.upgradeInPlace})
}

// forProxy replaces the name of the tutorial's instance with that of the proxy example.
func forProxy(line string) string { return strings.ReplaceAll(line, "web", "proxy") }

func (s exampleSite) replaceTutorial(t *testing.T) {
	setup := guide(t, "proxy", "Setup")
	s.run(t, admin, setup.quoted(t, "terraform destroy")+" -auto-approve", "2 destroyed")
	for _, n := range s.Directors {
		s.run(t, n.Name, "systemctl disable --now nginx")
	}

	s.copyExample(t)
	s.startService(t)
	s.perform(t, "d1", setup.commands(t)...)
}

func (s exampleSite) monitorProxy(t *testing.T) {
	const get = "curl -sS --fail-with-body --cacert ~/.terraform.d/ca.pem https://192.0.2.12:8443"
	endpoint := guide(t, "serving", "Monitoring endpoint")
	for _, request := range []string{"/servedz", "/servedz?vrrp_instance", "/servedz?redundant"} {
		s.awaitOutput(t, admin, get+forProxy(endpoint.quoted(t, request)), "ok")
	}

	create := guide(t, "serving", "Prometheus").quoted(t, "lvs-agent token create")
	s.enter(t, newCommand("d1", create+" >token"), newCommand("d2", create+" --hash HASH"))
	s.run(t, admin, get+`/metrics --oauth2-bearer "$(ssh d1 sudo cat token)" | grep ^lvs_vrrp_instance_served`, `"proxy"} 1`)
}

func (s exampleSite) drillProxy(t *testing.T) {
	commands := guide(t, "serving", "Failover drill").commands(t)
	for i, server := range []string{"d1", "d2", "d1"} {
		s.perform(t, server, newCommand("d1", forProxy(commands[i].line)))
	}
	s.wantSettled(t)
}

func (s exampleSite) rebootProxy(t *testing.T) {
	steps := guide(t, "upgrading", "Reboot a director")
	s.perform(t, "d1", newCommand("d1", steps.quoted(t, "lvs-agent status")))

	must(t, s.hosts["d1"].ShutDown(t.Context(), "systemctl enable haproxy ssh; "+steps.quoted(t, "reboot")))
	must(t, s.stack.AwaitServer(t.Context(), s.Site, "d2"), s.hosts["d1"].Boot(t.Context()))
	must(t, s.stack.AwaitServer(t.Context(), s.Site, "d1"))
	s.wantSettled(t)
}

// upgradeInPlace runs the command that a package runs. Package servicetest covers the packages.
func (s exampleSite) upgradeInPlace(t *testing.T) {
	upgrade := guide(t, "upgrading", "Upgrade the agent").quoted(t, "lvs-agent upgrade")
	s.perform(t, "d1", newCommand("d2", upgrade), newCommand("d1", upgrade))
	s.wantSettled(t)
}
