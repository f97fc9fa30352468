//go:build stock

package servicetest

import (
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// d1 is Debian 13 with NetworkManager and firewalld, and d2 is Debian 11 with ufw. Each step continues from the last.
func TestStockDebianServesBehindItsFirewall(t *testing.T) {
	network := lab.Start(t)
	s := &stockSite{pair: bootStockPair(t, network)}
	defer s.logJournals(t)
	s.addHosts(t, network)
	s.gettingStarted(t, network)
	s.managedFirewalls(t)
	s.plainFirewalls(t)
}

func bootStockPair(t *testing.T, network *lab.Network) *pair {
	t.Helper()
	add := func(stock machine.Stock, name, host string) *machine.Machine {
		m, err := machine.AddStock(network, stock, name,
			netip.MustParsePrefix("192.0.2."+host+"/24"), netip.MustParsePrefix("2001:db8::"+host+"/64"))
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	p := &pair{d1: add(machine.Debian13(), "d1", "11"), d2: add(machine.Debian11(), "d2", "12")}
	p.running = []*machine.Machine{p.d1, p.d2}
	if err := machine.PowerOn(t.Context(), p.running...); err != nil {
		t.Fatal(err)
	}
	return p
}

// gettingStarted follows the guide with the firewalls enabled. eth0 is not in firewalld's default zone.
func (s *stockSite) gettingStarted(t *testing.T, network *lab.Network) {
	s.onBoth(t, `
		nmcli connection modify eth0 connection.zone work
		systemctl enable --now firewalld
		until [ "$(firewall-cmd --get-zone-of-interface=eth0)" = work ]; do sleep 1; done
		`+guideBlock(t, "With firewalld:"), `
		systemctl enable ufw
		ufw --force enable
		`+guideBlock(t, "With ufw:"))
	g := s.prepareTutorial(t, network)
	s.followTutorial(t, g, withoutProxy(t, g.shell.Dir(), tutorialCommands(t)))
	s.stopClient()
	s.wantFindings(t, nil, nil)
	s.allowedClients(t, g)
}

// withoutProxy adapts the tutorial to the stock images, which have no nginx.
func withoutProxy(t *testing.T, dir string, commands []guideCommand) (kept []guideCommand) {
	t.Helper()
	file := filepath.Join(dir, "main.tf")
	text, err := os.ReadFile(file)
	check := regexp.MustCompile(`(?s:resource "lvs_check_script".*?\n}|track_scripts.*?\n  })|service_ports.*`)
	must(t, err, os.WriteFile(file, check.ReplaceAll(text, nil), 0o600))
	skipped := regexp.MustCompile(`nginx|vip\.pem|doctor`) // the test runs doctor afterward
	for _, c := range commands {
		c.line = strings.ReplaceAll(c.line, tutorialInterface, "eth0")
		switch {
		case strings.HasSuffix(c.line, "://192.0.2.100/"):
			c = guideCommand{prompt: "d2#", line: "ping -c 1 192.0.2.100"}
		case c.prompt != "$" && !strings.HasSuffix(c.line, "--admit"), strings.HasPrefix(c.line, "terraform apply") && c.prints == "":
			c.transcript = ""
		}
		if !skipped.MatchString(c.line) {
			kept = append(kept, c)
		}
	}
	return kept
}
