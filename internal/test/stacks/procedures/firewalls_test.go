package procedures

import (
	"regexp"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// closedFirewall admits only SSH and Terraform.
const closedFirewall = `flush ruleset
table inet filter {
  chain input {
    type filter hook input priority 0; policy drop;
    ct state established,related accept
    iif lo accept
    ip saddr 192.0.2.2 tcp dport { 22, 8443 } accept
  }
}
`

var firewallCommand = regexp.MustCompile(`(?m)^ +(nft|printf) .*`)

func TestFirewallsGuide(t *testing.T) {
	testmark.Full(t, "TestStockDebianServesBehindItsFirewall")
	t.Parallel()
	s := afterTutorial(t)
	s.startClient(t, "d1", "d2")
	doctor := guide(t, "firewalls", "Host Firewalls").quoted(t, "lvs-agent doctor")
	failover := guide(t, "firewalls", "Blocked services").quoted(t, "lvs-agent failover") + " web"

	must(t, s.hosts["d2"].WriteFile(t.Context(), "/etc/nftables.conf", closedFirewall))
	s.run(t, "d2", "systemctl enable --now nftables")
	s.awaitOutput(t, "d2", clusterStatus, "not redundant", "firewall", "80")

	for _, line := range firewallCommand.FindAllString(s.runWithStatus(t, "d2", doctor, 1, "tcp dport 80 accept"), -1) {
		s.run(t, "d2", line)
	}
	s.wantSettled(t)

	// A reboot loads the same file.
	s.run(t, "d2", "systemctl restart nftables")
	s.awaitOutput(t, "d2", doctor)
	s.run(t, "d1", failover)
	s.awaitServer(t, "d2")
}
