package procedures

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// addedLine matches a line that a diff adds, and the line before it.
var addedLine = regexp.MustCompile(`(?m)^ (.*\n)\+(.*\n)`)

func (s *site) addAndRemoveDirector(t *testing.T) {
	s.addThirdDirector(t)
	s.removeDirector(t, "d3")
}

func (s *site) addThirdDirector(t *testing.T) {
	t.Helper()
	s.addDirector(t, "d3", "192.0.2.13")
	s.run(t, admin, "ssh d1 sudo cat /etc/nginx/vip.pem | ssh d3 'cat >vip.pem'")
	s.setUpProxy(t, "d3")

	adding := guide(t, "runbooks", "Add or replace a director")
	for _, lines := range addedLine.FindAllStringSubmatch(adding.blocks(t, "diff")[0], -1) {
		s.edit(t, regexp.QuoteMeta(lines[1]), lines[1]+lines[2])
	}
	output := s.enter(t, adding.commands(t)...)
	if strings.Contains(output, "drifted") {
		t.Error("the plan shows the new director as drift")
	}
	wantOutput(t, output, "lvs-agent init --start --join")
	wantNoWarning(t, output)
	s.wantSettled(t)
}

// removeDirector follows the steps of "Remove a director".
func (s *site) removeDirector(t *testing.T, name string) {
	t.Helper()
	s.edit(t, name+` = \{ priority.*`, "")
	s.run(t, admin, "terraform apply")
	must(t, s.AwaitAllIsWell(t.Context()))
	s.edit(t, name+` = \{ endpoint.*`, "")
	s.run(t, admin, "terraform apply", "Warning:", name)
	s.run(t, name, "systemctl stop lvs-agent; lvs-agent release --ipvs")
	s.forgetDirector(name)
}

func (s *site) forgetDirector(name string) {
	s.Directors = slices.DeleteFunc(s.Directors, func(n *stacks.Node) bool { return n.Name == name })
}

func TestMaintenanceOfDirectors(t *testing.T) {
	testmark.Full(t, "TestRebootingEachDirectorBreaksNoConnection", "TestOneApplyBringsADirectorUpToDateWhateverItMissed",
		"TestReinstalledDirectorGetsTheMaintenanceOfTheOthers", "TestDamagedStateKeepsTheKernelUnchangedUntilRestore")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t,
		step{"failover drill", s.drill},
		step{"restart", s.restartAgent},
		step{"reboot", s.reboot},
		step{"extended outage", s.applyDuringOutage},
		step{"reinstall", s.reinstall},
		step{"damaged state", s.restoreState})
}

// quoted returns the first command in the text of a section that starts with a prefix.
func (s section) quoted(t *testing.T, prefix string) string {
	t.Helper()
	found := regexp.MustCompile("`(" + regexp.QuoteMeta(prefix) + "[^`]*)`").FindStringSubmatch(string(s))
	if found == nil {
		t.Fatalf("there is no %q in:\n%s", prefix, s)
	}
	return strings.NewReplacer("NAME", "web", "BACKUP", "backup.db", "DIRECTORY", "/root/ca").Replace(found[1])
}

func (s *site) drill(t *testing.T) {
	s.startClient(t, "d1", "d2", "d1")
	commands := guide(t, "serving", "Failover drill").commands(t)
	check, failOver, undo := commands[0], commands[1], commands[2]

	s.enter(t, check, failOver)
	s.awaitServer(t, "d2")
	s.enter(t, undo)

	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

func (s *site) restartAgent(t *testing.T) {
	s.startClient(t, "d1", "d2", "d1")
	steps := guide(t, "upgrading", "Restart the agent")

	s.run(t, "d2", steps.quoted(t, "lvs-agent status"))
	s.run(t, "d1", steps.quoted(t, "lvs-agent validate"))
	s.run(t, "d1", steps.quoted(t, "lvs-agent failover"))
	s.awaitServer(t, "d2")
	s.run(t, "d1", steps.quoted(t, "systemctl restart"))
	s.run(t, "d1", steps.quoted(t, "lvs-agent failover --undo"))

	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

func (s *site) reboot(t *testing.T) {
	s.startClient(t, "d1", "d2", "d1")
	steps := guide(t, "upgrading", "Reboot a director")

	s.run(t, "d1", steps.quoted(t, "lvs-agent status"), "all is well")
	must(t, s.hosts["d1"].ShutDown(t.Context(), s.proxy.adapt("systemctl enable nginx ssh; ")+steps.quoted(t, "reboot")))
	s.awaitServer(t, "d2")
	must(t, s.hosts["d1"].Boot(t.Context()))

	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

func (s *site) applyDuringOutage(t *testing.T) {
	s.startClient(t, "d1")
	steps := guide(t, "runbooks", "Extended outages")

	s.run(t, "d2", "systemctl stop lvs-agent")
	s.edit(t, "priority = 100", "priority = 110")
	s.run(t, admin, steps.quoted(t, "LVS_ON_UNREACHABLE")+" terraform apply")
	s.run(t, "d1", steps.quoted(t, "lvs-agent missed-changes"), "d2", "web")

	s.run(t, "d2", "systemctl start lvs-agent")
	s.run(t, admin, steps.quoted(t, "terraform apply"), "1 changed")
	s.wantSettled(t)
}

func (s *site) reinstall(t *testing.T) {
	s.startClient(t, "d1")
	s.run(t, "d2", eraseAgent)

	wantOutput(t, s.follow(t, "runbooks", "Reinstall a director"), `"missing"`)
	s.wantSettled(t)
}

func (s *site) restoreState(t *testing.T) {
	s.startClient(t, "d1")
	s.run(t, "d2", "lvs-agent backup backup.db; systemctl stop lvs-agent; echo damaged >/var/lib/lvs-agent/state.db; systemctl start lvs-agent")

	s.run(t, "d2", guide(t, "troubleshooting", "Agent degraded").quoted(t, "lvs-agent restore --from"))
	s.wantSettled(t)
}
