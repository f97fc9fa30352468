//go:build stock

package servicetest

import (
	"net/netip"
	"os"
	"regexp"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/machine"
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
	s.followGettingStarted(t, network)
	s.stopClient()
	s.wantFindings(t, nil, nil)
	s.wantServed(t, s.near, webService)
}

// guideBlock returns the commands after a sentence of the guide.
func guideBlock(t *testing.T, after string) string {
	t.Helper()
	page, err := os.ReadFile(gettingStarted)
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile(regexp.QuoteMeta(after) + "\n\n```\n([^`]+)").FindSubmatch(page)
	if block == nil {
		t.Fatalf("the guide has no commands after %q", after)
	}
	return string(block[1])
}
