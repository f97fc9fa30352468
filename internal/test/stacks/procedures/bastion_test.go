package procedures

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const providerBlock = `(?s)provider "lvs" \{.*?\n\}\n`

var partnerEndpoint = regexp.MustCompile(`, partner_endpoint = ".*"`)

func (s *site) useBastion(t *testing.T) {
	s.addHost(t, "bastion", "192.0.2.3")
	s.run(t, admin, "cp main.tf direct; ip route add prohibit 192.0.2.8/29")
	change := func(fall int) {
		s.edit(t, `name = "proxy-unit"(\nfall = \d)?`, fmt.Sprintf("name = \"proxy-unit\"\nfall = %d", fall))
	}
	forward := func() string { return s.follow(t, "security", "Forward a port for each director") }

	change(2)
	wantOutput(t, s.follow(t, "security", "Use a SOCKS proxy"), "1 changed")
	s.wantDirectPartners(t)

	// The working addresses stay even without partner_endpoint.
	documented := readFile(t, "examples/guides/bastion/provider.tf")
	s.edit(t, providerBlock, partnerEndpoint.ReplaceAllString(documented, ""))
	change(1)
	wantOutput(t, forward(), "1 changed")
	s.wantDirectPartners(t)

	// Either correction of the provider block repairs a wrong address, although no resource has changed.
	drift := guide(t, "security", "Forward a port for each director").blocks(t, "text")[0]
	s.storeTunnelAsPartner(t)
	s.edit(t, providerBlock, documented)
	wantOutput(t, forward(), drift, "1 changed")
	s.wantDirectPartners(t)

	s.storeTunnelAsPartner(t)
	s.run(t, admin, "mv direct main.tf; ip route del prohibit 192.0.2.8/29; terraform apply", drift, "1 changed")
	s.wantDirectPartners(t)
}

func TestFirstApplyThroughTunnel(t *testing.T) {
	testmark.Full(t, "TestTunnelIsReportedOnlyIfTheDirectorFailsAtIt")
	t.Parallel()
	s := newSite(t)
	s.joinAgents(t)
	s.addHost(t, "bastion", "192.0.2.3")
	s.setUpProxies(t, nginx)
	s.write(t, "main.tf", readFile(t, "examples/getting-started/main.tf"))
	s.copyCredentials(t)
	s.run(t, admin, "export TF_VAR_interface=eth0; terraform init")

	steps := guide(t, "security", "Forward a port for each director")
	documented := readFile(t, "examples/guides/bastion/provider.tf")
	s.edit(t, providerBlock, partnerEndpoint.ReplaceAllString(documented, ""))
	wantOutput(t, s.enter(t, steps.commands(t)...), steps.quoted(t, "Cannot Reach"), "partner_endpoint", "4 added")
	s.awaitServer(t, "d1")

	s.startClient(t, "d1")
	s.edit(t, providerBlock, documented)
	wantNoWarning(t, s.enter(t, steps.commands(t)...))
	s.wantDirectPartners(t)

	s.enter(t, steps.commands(t)[0]) // the final plan needs the tunnel too
}

// storeTunnelAsPartner does to d1 what a first apply through a tunnel does.
func (s *site) storeTunnelAsPartner(t *testing.T) {
	t.Helper()
	s.callAPI(t, "d1", "PUT", "partners", `{"d2": "https://localhost:8452"}`)
	s.run(t, "d1", "! lvs-agent status --cluster --check", "is local to Terraform's host", "partner_endpoint")
}

func (s *site) wantDirectPartners(t *testing.T) {
	t.Helper()
	wantOutput(t, s.callAPI(t, "d1", "GET", "snapshot", ""), `"partners":{"d2":"https://192.0.2.12:8443"}`)
	wantOutput(t, s.callAPI(t, "d2", "GET", "snapshot", ""), `"partners":{"d1":"https://192.0.2.11:8443"}`)
	must(t, s.AwaitAllIsWell(t.Context()))
}
