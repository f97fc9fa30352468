package servicetest

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	upgradeGuide  = "../../../../templates/guides/upgrading.md.tmpl"
	rollbackGuide = "../../../../templates/guides/runbooks.md.tmpl"
)

func TestUpgradeAndRollbackBreakNoConnection(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	upgradeAndRollBack(t, previousRelease, "Roll back the agent", openEchoTraffic)
}

func TestUpgradeThatSkipsAReleaseBreaksNoConnection(t *testing.T) {
	testmark.Full(t, "TestUpgradeAndRollbackBreakNoConnection")
	t.Parallel()
	for _, release := range []string{"0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0"} {
		t.Run(release, func(t *testing.T) { upgradeAndRollBack(t, release, "Roll back the agent", openEchoTraffic) })
	}
}

// That release has no planned handover, so only open connections are expected to survive.
func TestRollbackFromABackupBreaksNoOpenConnection(t *testing.T) {
	testmark.Full(t, "TestUpgradeAndRollbackBreakNoConnection")
	t.Parallel()
	upgradeAndRollBack(t, "0.2.0", "Roll back from a backup", openEchoConnections)
}

// upgradeAndRollBack runs the guide's commands on both directors of a serving pair, with both packages in one directory.
func upgradeAndRollBack(t *testing.T, release, section string, startTraffic func(*testing.T, *lab.Host) func()) {
	t.Helper()
	old := releasedPackage(t, release)
	network := lab.Start(t)
	p := bootPair(t, network, nil)
	defer p.logJournals(t)
	p.joinAgentsOf(t, old)
	for _, m := range p.running {
		installFile(t, m, packageWith(t, "1.0.0", "", ""), "/root/lvs-agent_1.0.0_amd64.deb", 0o644)
		shell(t, m, "mv /root/lvs-agent.deb /root/lvs-agent_"+release+"_amd64.deb; systemctl start lvs-agent")
	}
	startEchoServers(t, network)
	g := newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), tutorialExample, p.running...)
	copyFile(t, "testdata/vip.tf", filepath.Join(g.shell.Dir(), "main.tf"))
	copyFile(t, "testdata/echo.tf", filepath.Join(g.shell.Dir(), "web.tf"))
	for _, line := range []string{copyCredentials(t), "terraform init", "terraform apply"} {
		g.run(t, guideCommand{prompt: "$", line: line})
	}
	p.waitForHolder(t, "d1")
	p.waitUntilWell(t)

	sections := map[string][]guideCommand{}
	for _, step := range append(guideSteps(t, upgradeGuide), guideSteps(t, rollbackGuide)...) {
		sections[step.title] = step.commands
	}
	versions := strings.NewReplacer("0.9.0", "1.0.0", previousRelease, release)
	follow := func(title, version string) {
		for _, m := range []*machine.Machine{p.d2, p.d1} {
			g.machines["d2"] = m
			for _, c := range sections[title] {
				c.line, c.prints = versions.Replace(c.line), versions.Replace(c.prints)
				g.run(t, c)
			}
			shell(t, m, `lvs-agent status --json | grep '"version":"`+version+`"'`)
			p.waitForHolder(t, "d1")
			p.waitUntilWell(t)
		}
	}
	wantNoLoss := startTraffic(t, network.Host(t, "client", "192.0.2.1/24"))
	follow("Upgrade the agent", "1.0.0")
	follow(section, release)
	wantNoLoss()
	g.run(t, guideCommand{prompt: "$", line: "terraform plan -detailed-exitcode"})
}
