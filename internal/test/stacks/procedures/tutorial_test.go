package procedures

import (
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// tutorialProxy is a proxy that the tutorial sets up, by the heading of its section.
type tutorialProxy string

const (
	nginx   tutorialProxy = "nginx"
	haproxy tutorialProxy = "HAProxy"
)

var forHAProxy = strings.NewReplacer("/etc/nginx/snippets/vip.conf", "/etc/haproxy/haproxy.cfg", "nginx", "haproxy")

// adapt changes a text for nginx as the tutorial tells the user of this proxy to.
func (p tutorialProxy) adapt(text string) string {
	if p == haproxy {
		return forHAProxy.Replace(text)
	}
	return text
}

func TestTutorialWithHAProxy(t *testing.T) {
	t.Parallel()
	afterTutorialWith(t, haproxy).drillTutorial(t)
}

func TestTutorialWithNginx(t *testing.T) {
	testmark.Full(t, "TestGettingStartedEndsWithAServiceThatSurvives", "TestTutorialWithHAProxy")
	t.Parallel()
	afterTutorial(t).drillTutorial(t)
}

func (s *site) drillTutorial(t *testing.T) {
	t.Helper()
	inTurn(t, step{"failover drill", s.drill}, step{"broken HTTPS", s.breakHTTPS})
}

// failoverStep is the heading of the tutorial's step that breaks HTTPS on d1, and repairs it.
const failoverStep = "4. Test a failover"

func (s *site) breakHTTPS(t *testing.T) {
	s.startClient(t, "d1", "d2", "d1")
	s.observe(t, s.tutorialCommands(t, failoverStep)...)
	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

// afterTutorial returns a site on which the tutorial is done, except for its last step: d1 serves the VIP with nginx.
func afterTutorial(t *testing.T) *site {
	t.Helper()
	return afterTutorialWith(t, nginx)
}

func afterTutorialWith(t *testing.T, proxy tutorialProxy) *site {
	t.Helper()
	s := newSite(t)
	s.joinAgents(t)
	s.copyCredentials(t)
	s.setUpProxies(t, proxy)
	s.createVIP(t)
	return s
}

// tutorialCommands returns the commands of a section, for the site's proxy and interface.
func (s *site) tutorialCommands(t *testing.T, heading string) []command {
	t.Helper()
	text := strings.ReplaceAll(string(guide(t, "getting-started", heading)), "ens3", "eth0")
	return section(s.proxy.adapt(text)).commands(t)
}

// joinAgents follows the first step, after the installation. Package servicetest covers the packages.
func (s *site) joinAgents(t *testing.T) {
	t.Helper()
	commands := s.tutorialCommands(t, "1. Install the agents")
	s.enter(t, slices.DeleteFunc(commands, func(c command) bool { return strings.Contains(c.line, ".deb") })...)
}

func (s *site) copyCredentials(t *testing.T) {
	t.Helper()
	s.follow(t, "getting-started", "Copy the credentials")
	s.run(t, admin, "stat -c %a .terraform.d/token", "600")
}

// setUpProxies follows the second step on d1 and d2.
func (s *site) setUpProxies(t *testing.T, proxy tutorialProxy) {
	t.Helper()
	s.proxy = proxy
	s.follow(t, "getting-started", "Create a test certificate")
	s.setUpProxy(t, "d1")
	s.setUpProxy(t, "d2")
}

// setUpProxy changes Debian's own configuration files on a host that has the certificate.
func (s *site) setUpProxy(t *testing.T, host string) {
	t.Helper()
	blocks := guide(t, "getting-started", string(s.proxy)).blocks(t, "shell")
	install, configure := blocks[0], blocks[1]

	// The image has the package, but has not started its service.
	s.run(t, host, strings.Replace(install, "apt install", "systemctl start", 1))
	s.run(t, host, configure)
}

func (s *site) createVIP(t *testing.T) {
	t.Helper()
	s.write(t, "main.tf", s.proxy.adapt(readFile(t, "examples/getting-started/main.tf")))
	commands := s.tutorialCommands(t, "3. Create the VIP")
	s.enter(t, commands[0]) // terraform init warns about the lock file of a provider that is not from a registry
	wantNoWarning(t, s.enter(t, commands[1:]...))

	// This replies to Terraform's prompt in the other guides.
	s.write(t, "terraform.tfvars", `interface = "eth0"`)
}
