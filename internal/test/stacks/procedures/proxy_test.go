package procedures

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	// dropPackets is a command that takes a family, a hook and a match.
	dropPackets = "nft 'table %s drill { chain lost { type filter hook %s priority 0; %s drop; }; }'"

	nginxSite     = "/etc/nginx/sites-available/default"
	haproxyConfig = "/etc/haproxy/haproxy.cfg"
)

func TestProxyGuide(t *testing.T) {
	testmark.Full(t, "TestVIPLeavesCrashedHAProxy")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t, step{"redirect", s.redirectNginx}, step{"mistake", s.misspellUnit}, step{"drill", s.drillProxyFailures})
}

// redirectNginx tries the wrong place for a redirect on the backup, and then the page's on both hosts. It removes the
// redirect again, because the client does not follow it.
func (s *site) redirectNginx(t *testing.T) {
	rule := strings.TrimSpace(guide(t, "proxy", "Redirect HTTP to HTTPS").blocks(t, "nginx")[0])
	addAfter := func(line string) string {
		return fmt.Sprintf(`sed -i.good '/^\t%s/a %s' %s; systemctl reload nginx`, line, rule, nginxSite)
	}
	const restore = "mv " + nginxSite + ".good " + nginxSite + "; systemctl reload nginx"

	s.run(t, "d2", addAfter("server_name"))
	s.awaitOutput(t, "d1", clusterStatus, "not redundant", "proxy-http fails", "301")
	s.run(t, "d2", restore)

	s.onBoth(t, addAfter(`location \/ `))
	s.wantRedirect(t)
	s.onBoth(t, restore)
	s.awaitServer(t, "d1")
}

// wantRedirect checks that only HTTP is redirected, and that the checks still pass.
func (s *site) wantRedirect(t *testing.T) {
	t.Helper()
	const curl = "curl -sS --cacert vip.crt -w ' %{http_code} %{num_redirects}' "
	s.awaitOutput(t, admin, curl+"--location http://"+stacks.VIP, "d1 200 1")
	s.run(t, admin, curl+"http://"+stacks.VIP+"/healthz", "200 0")
	s.wantSettled(t)
}

func (s *site) misspellUnit(t *testing.T) {
	s.startClient(t, "d1")
	mistake := guide(t, "proxy", "A mistake in a check")
	typo := mistake.quoted(t, "ngnix")

	s.edit(t, "nginx.service", typo)
	s.enter(t, mistake.commands(t)...)
	s.edit(t, typo, "nginx.service")
	s.wantSettled(t)
}

func (s *site) drillProxyFailures(t *testing.T) {
	commands := guide(t, "serving", "Test the checks").commands(t)
	s.observe(t, commands[:2]...)
	s.awaitServer(t, "d2")
	s.observe(t, commands[2:]...)
	s.awaitServer(t, "d1")
	s.wantSettled(t)

	messages := guide(t, "proxy", "Network failures").blocks(t, "")
	advertsBlocked, routerLost := messages[0], messages[1]

	s.onBoth(t, fmt.Sprintf(dropPackets, "ip", "input", "ip protocol 112"))
	s.awaitOutput(t, "d1", clusterStatus, advertsBlocked)
	s.awaitServer(t, "d1")
	s.onBoth(t, "nft delete table ip drill")
	must(t, s.AwaitAllIsWell(t.Context()))

	router := s.run(t, "d1", "ip -brief neighbor show "+stacks.RouterAddress+" | grep -oE '(..:){5}..'")
	s.run(t, "d1", fmt.Sprintf(dropPackets, "netdev", "ingress device eth0", "ether saddr "+strings.TrimSpace(router)))
	s.awaitOutput(t, "d1", clusterStatus, routerLost)
	s.awaitServer(t, "d2")
	s.run(t, "d1", "nft delete table netdev drill")
}

// HTTPS fails on the backup, then on both hosts, and then only on d1. Port 80 works throughout.
func TestVIPMovesOnlyToAHostWithHTTPS(t *testing.T) {
	testmark.Full(t, "TestTutorialWithHAProxy")
	t.Parallel()
	s := afterTutorial(t)
	s.startClient(t, "d1", "d2", "d1")
	drill := s.tutorialCommands(t, failoverStep)
	breakHTTPS, reload, repair := drill[0].line, drill[1].line, drill[4].line

	s.run(t, "d2", breakHTTPS+"; "+reload)
	s.awaitOutput(t, "d1", clusterStatus, "not redundant: web", "web active backup")

	s.run(t, "d1", breakHTTPS+"; "+reload)
	s.awaitOutput(t, "d1", clusterStatus, "not served: web", "web active backup", "proxy-https failing (…) failing (")
	s.awaitServer(t, "d1")

	s.run(t, "d2", repair+"; "+reload)
	s.awaitOutput(t, admin, "curl -sS --cacert vip.crt https://"+stacks.VIP, "d2")
	s.awaitServer(t, "d2")

	s.run(t, "d1", repair+"; "+reload)
	s.awaitServer(t, "d1")
}

func TestVIPLeavesProxyThatListensOnlyOnLoopback(t *testing.T) {
	testmark.Full(t, "TestTutorialWithHAProxy")
	t.Parallel()
	s := afterTutorialWith(t, haproxy)
	const (
		script = "/etc/lvs-agent/scripts/listens-on-vip"
		narrow = "sed -i.good 's/:::443 v4v6/127.0.0.1:443/' " + haproxyConfig + "; systemctl reload haproxy"
		repair = "mv " + haproxyConfig + ".good " + haproxyConfig + "; systemctl reload haproxy"
	)

	// Without the recipe, the outage lasts.
	s.run(t, "d1", narrow)
	s.awaitOutput(t, "d1", clusterStatus, "not served: web", "192.0.2.100:443 are refused", "web active backup")
	s.run(t, "d1", repair)
	s.wantSettled(t) // an apply reports the outage until the witness has probed again

	for _, n := range s.Directors {
		must(t, n.CopyFile(t.Context(), repository+"/examples/guides/proxy/listens-on-vip", script))
	}
	s.write(t, "listener.tf", readFile(t, "examples/guides/proxy/listener.tf"))
	s.edit(t, `(?s)track_scripts = \{\n.*?\n  \}\n`, guide(t, "proxy", "Track that the proxy listens on the VIP").blocks(t, "")[0])
	wantNoWarning(t, s.run(t, admin, "terraform apply"))
	s.wantSettled(t)

	s.run(t, "d1", narrow)
	s.awaitOutput(t, admin, "curl -sS --cacert vip.crt https://"+stacks.VIP, "d2")
	s.awaitOutput(t, "d1", clusterStatus, "not redundant: web", "nothing listens on 192.0.2.100:443")

	// As the page warns, the script fails for a port that DNAT serves.
	s.run(t, "d2", "nft 'table ip drill { chain in { type nat hook prerouting priority -100; tcp dport 8080 dnat to "+stacks.VIP+":80; }; }'")
	s.run(t, admin, "curl -sS http://"+stacks.VIP+":8080", "d2")
	s.runWithStatus(t, "d2", script+" "+stacks.VIP+" 8080", 1)

	s.run(t, "d2", "nft delete table ip drill")
	s.run(t, "d1", repair)
}

// withProxyModule returns a site that is ready for the module, with the tutorial's HAProxy.
func withProxyModule(t *testing.T) *site {
	t.Helper()
	s := newSite(t)
	s.joinAgents(t)
	s.copyCredentials(t)
	s.setUpProxies(t, haproxy)
	s.copyExample(t, "proxy-pair")
	return s
}

func TestProxyModuleFollowsHTTPS(t *testing.T) {
	testmark.Full(t, "TestVIPFollowsHAProxy", "TestTutorialWithHAProxy")
	t.Parallel()
	s := withProxyModule(t)
	s.observe(t, guide(t, "proxy", "The same pair as a module").commands(t)...)
	s.wantSettled(t)

	drill := s.tutorialCommands(t, failoverStep)
	breakHTTPS, reload, repair := drill[0], drill[1], drill[4]
	s.enter(t, breakHTTPS, reload)
	s.awaitServer(t, "d2")
	s.enter(t, repair, reload)
}

func TestProxyThatNeverListenedOnTheVIP(t *testing.T) {
	testmark.Full(t, "TestWorstEndpointDecidesUnlessItWasNeverOpen")
	t.Parallel()
	s := withProxyModule(t)
	s.onBoth(t, "sed -i.good 's/:::/127.0.0.1:/; s/ v4v6//' "+haproxyConfig+"; systemctl restart haproxy")

	// The last command expects that all is well.
	setup := guide(t, "proxy", "The same pair as a module").commands(t)
	s.enter(t, setup[:len(setup)-1]...)
	s.awaitOutput(t, "d1", clusterStatus, "not served: proxy", "192.0.2.100:80 are refused")
	s.onBoth(t, "mv "+haproxyConfig+".good "+haproxyConfig+"; systemctl restart haproxy")
}
