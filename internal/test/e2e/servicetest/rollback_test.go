package servicetest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	upgradeGuide  = "../../../../templates/guides/upgrading.md.tmpl"
	rollbackGuide = "../../../../templates/guides/runbooks.md.tmpl"

	// The guides upgrade from the previous release to nextRelease, for which the tests build this tree as builtVersion.
	nextRelease  = "0.11.0"
	builtVersion = "1.0.0"

	drainedServer = "192.0.2.22:7"
	keepsSSH      = "ssh_override.tf"
)

// The providers change in the order that the guide gives: the previous one manages the pair until both agents are new. The
// previous release then continues with the state file that this version has written.
func TestUpgradeAndRollbackBreakNoConnection(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	p := newReleasedPair(t)
	defer p.logJournals(t)
	wantNoLoss := openEchoTraffic(t, p.clientHost)

	p.upgrade(t, p.d2)
	p.failOverAndBack(t)
	p.changeWeights(t, p.oldTerraform, 2)

	p.upgrade(t, p.d1)
	p.changeWeights(t, p.oldTerraform, 3)
	p.guide.run(t, guideCommand{prompt: "$", line: "terraform apply", prints: "0 added, 1 changed, 0 destroyed"}) // closes SSH
	p.wantNoChanges(t, "terraform")
	p.changeWeights(t, "terraform", 4)

	p.onBoth(t, "lvs-agent drain --local "+drainedServer)
	p.failOver(t)
	p.rollBack(t, p.d1, "Roll back the agent")
	shell(t, p.d1, "systemctl restart lvs-agent") // without a handover, only the state file has the failover
	p.waitUntilWell(t)
	p.rollBack(t, p.d2, "Roll back the agent")
	p.wantStateKept(t)

	p.onBoth(t, "lvs-agent drain --local --undo "+drainedServer)
	p.undoFailover(t)
	p.changeWeights(t, p.oldTerraform, 5)

	wantNoLoss()
	p.addFile(t, keepsSSH)
	p.wantNoChanges(t, "terraform")
}

// The connections are opened while nothing syncs them, and then pass from the default sync to that of the runbook.
func TestUpgradeToTheDefaultsAndRollbackWithoutTheStateBreakNoConnection(t *testing.T) {
	testmark.Full(t, "TestUpgradeAndRollbackBreakNoConnection")
	t.Parallel()
	const plain = "plain_override.tf"
	p := newReleasedPair(t, plain, keepsSSH)
	defer p.logJournals(t)
	wantNoLoss := openEchoTraffic(t, p.clientHost)

	p.upgrade(t, p.d2)
	p.upgrade(t, p.d1)
	must(t, os.Remove(filepath.Join(p.guide.shell.Dir(), plain)))
	p.guide.run(t, guideCommand{prompt: "$", line: "terraform apply", prints: "0 added, 2 changed, 0 destroyed"})
	p.wantNoChanges(t, "terraform")
	p.failOverAndBack(t)

	p.addFile(t, "sync.tf")
	p.guide.run(t, guideCommand{prompt: "$", line: "terraform apply", prints: "1 added, 0 changed, 0 destroyed"})
	p.rollBack(t, p.d2, "Roll back without the state")
	p.changeWeights(t, "terraform", 2)
	p.rollBack(t, p.d1, "Roll back without the state")

	wantNoLoss()
	p.wantNoChanges(t, "terraform")
}

func TestRollbackFromABackupBreaksNoConnection(t *testing.T) {
	testmark.Full(t, "TestUpgradeAndRollbackBreakNoConnection")
	t.Parallel()
	p := newReleasedPair(t, "sync.tf", keepsSSH)
	defer p.logJournals(t)
	wantNoLoss := openEchoTraffic(t, p.clientHost)

	p.upgrade(t, p.d2)
	p.failOverAndBack(t)
	p.upgrade(t, p.d1)
	p.rollBack(t, p.d2, "Roll back from a backup")
	p.rollBack(t, p.d1, "Roll back from a backup")

	wantNoLoss()
	p.wantNoChanges(t, p.oldTerraform)
	p.wantNoChanges(t, "terraform")
}

// releasedPair is a serving pair that the agent and the provider of the previous release have set up. Each director has the
// old and the new package in one directory.
type releasedPair struct {
	*pair
	guide      guide
	clientHost *lab.Host
	// oldTerraform is the command that runs Terraform with the provider of the previous release.
	oldTerraform string
	// holder is the director that should have the VIP.
	holder string
}

// newReleasedPair applies the echo service, and these other files of testdata.
func newReleasedPair(t *testing.T, files ...string) *releasedPair {
	t.Helper()
	old, oldTerraform := releasedPackage(t), withReleasedProvider(t)+"terraform"
	network := lab.Start(t)
	p := &releasedPair{pair: bootPair(t, network, nil), oldTerraform: oldTerraform, holder: "d1"}
	defer p.logJournals(t)

	p.joinAgentsOf(t, old)
	for _, m := range p.running {
		installFile(t, m, packageWith(t, builtVersion, "", ""), "/root/lvs-agent_"+builtVersion+"_amd64.deb", 0o644)
		shell(t, m, "mv /root/lvs-agent.deb /root/lvs-agent_"+released.Version+"_amd64.deb; systemctl start lvs-agent")
	}
	startEchoServers(t, network)
	p.clientHost = network.Host(t, "client", "192.0.2.1/24")

	p.guide = newGuide(t, network.Host(t, "admin", "192.0.2.2/24"), tutorialExample, p.running...)
	copyFile(t, "testdata/vip.tf", filepath.Join(p.guide.shell.Dir(), "main.tf"))
	copyFile(t, "testdata/echo.tf", filepath.Join(p.guide.shell.Dir(), "web.tf"))
	for _, name := range files {
		p.addFile(t, name)
	}
	for _, line := range []string{copyCredentials(t), "terraform init", oldTerraform + " apply"} {
		p.guide.run(t, guideCommand{prompt: "$", line: line})
	}
	p.waitForHolder(t, "d1")
	p.waitUntilWell(t)
	return p
}

func (p *releasedPair) addFile(t *testing.T, name string) {
	t.Helper()
	copyFile(t, filepath.Join("testdata", name), filepath.Join(p.guide.shell.Dir(), name))
}

func (p *releasedPair) upgrade(t *testing.T, m *machine.Machine) {
	t.Helper()
	p.follow(t, m, stepCommands(t, upgradeGuide, "Upgrade the agent"), builtVersion)
}

func (p *releasedPair) rollBack(t *testing.T, m *machine.Machine, section string) {
	t.Helper()
	p.follow(t, m, stepCommands(t, rollbackGuide, section), released.Version)
}

// follow runs a guide's commands for d2 on a director, which must then run that version.
func (p *releasedPair) follow(t *testing.T, m *machine.Machine, commands []guideCommand, version string) {
	t.Helper()
	versions := strings.NewReplacer(nextRelease, builtVersion)
	p.guide.machines["d2"] = m
	for _, c := range commands {
		c.line, c.prints = versions.Replace(c.line), versions.Replace(c.prints)
		p.guide.run(t, c)
	}

	shell(t, m, `lvs-agent status --json | grep '"version":"`+version+`"'`)
	p.waitForHolder(t, p.holder)
	p.waitUntilWell(t)
}

// failOverAndBack moves the VIP in both directions, so that in a mixed pair each version takes over from the other.
func (p *releasedPair) failOverAndBack(t *testing.T) {
	t.Helper()
	p.failOver(t)
	p.undoFailover(t)
}

func (p *releasedPair) failOver(t *testing.T) {
	t.Helper()
	shell(t, p.d1, "lvs-agent failover web")
	p.holder = "d2"
	p.waitForHolder(t, p.holder)
}

func (p *releasedPair) undoFailover(t *testing.T) {
	t.Helper()
	shell(t, p.d1, "lvs-agent failover --undo web")
	p.holder = "d1"
	p.waitForHolder(t, p.holder)
	p.waitUntilWell(t)
}

func (p *releasedPair) onBoth(t *testing.T, script string) {
	t.Helper()
	for _, m := range p.running {
		shell(t, m, script)
	}
}

// wantStateKept checks that the directors still have the drain and the failover, and that no agent has failed to read a ledger.
func (p *releasedPair) wantStateKept(t *testing.T) {
	t.Helper()
	for _, m := range p.running {
		if table := shell(t, m, "ipvsadm -Sn"); !strings.Contains(table, "-r "+drainedServer+" -g -w 0\n") {
			t.Errorf("%s has lost the drain:\n%s", m.Name(), table)
		}
		if journal := shell(t, m, "journalctl --unit=lvs-agent"); strings.Contains(journal, "read the ledger of") {
			t.Errorf("%s cannot read a ledger", m.Name())
		}
	}
	if status := shell(t, p.d1, "lvs-agent status --json"); !strings.Contains(status, `"failover":true`) {
		t.Errorf("d1 has lost the failover:\n%s", status)
	}
}

// changeWeights applies a new weight for both real servers, which must reach the kernel of both directors.
func (p *releasedPair) changeWeights(t *testing.T, terraform string, weight int) {
	t.Helper()
	override := fmt.Appendf(nil, "resource \"lvs_real_server\" \"echo\" {\n  weight = %d\n}\n", weight)
	must(t, os.WriteFile(filepath.Join(p.guide.shell.Dir(), "weight_override.tf"), override, 0o600))
	p.guide.run(t, guideCommand{prompt: "$", line: terraform + " apply", prints: "0 added, 2 changed, 0 destroyed"})

	for _, m := range p.running {
		if table := shell(t, m, "ipvsadm -Sn"); strings.Count(table, fmt.Sprintf("-w %d\n", weight)) != 2 {
			t.Errorf("%s lacks two servers of weight %d:\n%s", m.Name(), weight, table)
		}
	}
	p.wantNoChanges(t, terraform)
}

func (p *releasedPair) wantNoChanges(t *testing.T, terraform string) {
	t.Helper()
	p.guide.run(t, guideCommand{prompt: "$", line: terraform + " plan -detailed-exitcode"})
}
