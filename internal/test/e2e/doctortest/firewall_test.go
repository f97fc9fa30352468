package doctortest

import (
	"context"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// statefulFirewall follows doctor's advice behind iptables-legacy, on a kernel where the agent has no nftables.
func (p *pair) statefulFirewall(t *testing.T) {
	testmark.Long(t)
	shell(t, p.D1.Host, `
		iptables-legacy -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT
		iptables-legacy -A INPUT -m conntrack --ctstate INVALID -j DROP
		iptables-legacy -A INPUT -d 192.0.2.100 -j REJECT`)
	defer shell(t, p.D1.Host, "iptables-legacy -F INPUT")
	web := netip.MustParseAddrPort("192.0.2.100:80")
	served := func() bool {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		_, err := traffic.Ask(ctx, p.Client, web, 1)
		return err == nil
	}
	if served() {
		t.Fatal("the firewall does not close the port")
	}
	// Doctor reads the rules itself, but gets its verdict from the agent, which caches them.
	warned := func() bool { return strings.Contains(status(t, p.D1), string(spec.WarningFirewallDrops)) }
	lab.Poll(t, time.Second, "status reports the closed port", warned)

	var found []string
	for _, f := range p.examine(t, p.D1).Findings {
		t.Log(f)
		found = append(found, f.Name+" "+f.Where)
		if _, commands, _ := strings.Cut(f.Remedy, "\n"); f.Name != "serving" {
			shell(t, p.D1.Host, commands)
		}
	}
	if want := []string{
		"firewall_closed virtual server dr4", "firewall_tracking virtual server dr4", "firewall_tracking virtual server tunnel4",
		"firewall_tracking virtual server vgre", "firewall_tracking virtual server vgue", "serving virtual server dr4",
	}; !slices.Equal(found, want) {
		t.Errorf("found %q, want %q", found, want)
	}

	if !served() {
		t.Error("the service does not respond after the commands")
	}
	lab.Poll(t, time.Second, "IPVS sees the connection close", func() bool {
		table, err := p.D1.Host.Output(t.Context(), "ipvsadm", "-Lnc")
		return err == nil && slices.ContainsFunc(strings.Split(table, "\n"), func(line string) bool {
			return strings.Contains(line, web.String()) && strings.Contains(line, "FIN_WAIT")
		})
	})
	lab.Poll(t, time.Second, "status reports the open port", func() bool { return !warned() })
	if left := p.examine(t, p.D1).Findings; len(left) > 0 {
		t.Errorf("after the commands doctor finds %q", left)
	}
}
