package procedures

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestLocalServicesGuide(t *testing.T) {
	testmark.Full(t, "TestConnectionsSurviveMovesUntilTheAgentStops", "TestAnotherHostWithTheVIPIsReported")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t,
		step{"draining connections", s.drainConnection},
		step{"another host has the VIP", s.duplicateVIP},
		step{"binding only the VIP", s.bindOnlyVIP})
}

// drainProgress matches the part of the page's output that depends on the clients and the clock.
var drainProgress = regexp.MustCompile(`\d+ connections open, \S+`)

func (s *site) drainConnection(t *testing.T) {
	s.startClient(t, "d1", "d2", "d1")

	open, err := s.Client.DialContext(t.Context(), "tcp", stacks.VIP+":80")
	must(t, err)

	// The tutorial's instance is called web.
	page := strings.ReplaceAll(string(guide(t, "proxy", "Draining connections")), "proxy", "web")
	output, wait := s.start(t, section(drainProgress.ReplaceAllString(page, "…")).commands(t)[0])
	must(t, lab.Await(t.Context(), func() error { return checkOutput(output.String(), "until the timeout") }))
	s.awaitServer(t, "d2")

	_, err = fmt.Fprint(open, "GET / HTTP/1.0\r\n\r\n")
	must(t, err)
	response, err := io.ReadAll(open)
	must(t, err, open.Close())
	wantOutput(t, string(response), "200 OK", "bytes d1")
	wait()

	s.run(t, "d1", "lvs-agent failover --undo web")
	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

func (s *site) duplicateVIP(t *testing.T) {
	mac := s.run(t, admin, "ip -brief link show eth0 | grep -oE '(..:){5}..'")
	s.run(t, admin, "ip address add "+stacks.VIP+"/24 dev eth0; arping -U -c 1 -I eth0 "+stacks.VIP)
	s.awaitOutput(t, "d1", clusterStatus, "served: web", mac, "web active backup")

	s.run(t, admin, "ip address del "+stacks.VIP+"/24 dev eth0")
	s.wantSettled(t)
	s.startClient(t, "d1")
}

// listenOnlyOnVIP replaces the wildcard listeners in nginx's files with one on the VIP, and one for the checks.
const listenOnlyOnVIP = `sed -Ei '/listen \[/d; s/listen ([0-9].*;)/listen ` + stacks.VIP + `:\1 listen 127.0.0.1:\1/' `

func (s *site) bindOnlyVIP(t *testing.T) {
	s.startClient(t, "d1", "d2")
	ctx, d2 := t.Context(), s.hosts["d2"]
	order := guide(t, "proxy", "Binding only the VIP").quoted(t, "After=")

	s.write(t, "bind.tf", readFile(t, "examples/guides/local-services/nonlocal-bind.tf"))
	wantNoWarning(t, s.run(t, admin, "terraform apply"))
	s.run(t, "d2", listenOnlyOnVIP+nginxSite+" /etc/nginx/snippets/vip.conf")
	must(t, d2.WriteFile(ctx, "/etc/systemd/system/nginx.service.d/vip.conf", "[Unit]\n"+order+"\n"))

	// A container keeps its network's sysctls through a reboot, unlike a host.
	s.run(t, "d2", "systemctl enable nginx; systemctl stop lvs-agent; sysctl net.ipv4.ip_nonlocal_bind=0")
	must(t, d2.Kill(), d2.Boot(ctx))
	s.wantSettled(t)

	s.run(t, "d1", "lvs-agent failover web")
	s.awaitServer(t, "d2")
}
