package procedures

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestLossOfDirectors(t *testing.T) {
	testmark.Full(t, "TestRunbooks")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t, step{"replacement under a new name", s.replaceDirector}, step{"dead director", s.removeDeadDirector})
}

func (s *site) replaceDirector(t *testing.T) {
	s.startClient(t, "d1", "d2")
	s.addThirdDirector(t)
	s.removeDirector(t, "d1")

	s.awaitServer(t, "d2")
	s.wantSettled(t)
}

func (s *site) removeDeadDirector(t *testing.T) {
	must(t, s.hosts["d2"].PowerOff())
	s.forgetDirector("d2")
	s.awaitServer(t, "d3")
	s.startClient(t, "d3")
	s.run(t, "d3", "! "+clusterStatus+" --check", "d2")

	s.edit(t, `d2 = \{ priority.*`, "")
	s.edit(t, `d2 = \{ endpoint.*`, "")
	s.run(t, admin, "terraform apply", "Remains on a Removed Director")
	s.wantSettled(t)
}

func TestLossOfStateWithoutBackup(t *testing.T) {
	testmark.Full(t, "TestDamagedStateKeepsTheKernelUnchangedUntilRestore")
	t.Parallel()
	s := afterTutorial(t)
	steps := guide(t, "troubleshooting", "Agent degraded")

	// A clean stop would give up the VIP first.
	s.run(t, "d1", "systemctl kill -s STOP lvs-agent; echo damaged >/var/lib/lvs-agent/state.db; systemctl kill -s KILL lvs-agent")
	s.awaitOutput(t, "d1", "lvs-agent status 2>&1 || true", steps.quoted(t, "degraded"))
	s.awaitServer(t, "d2")

	s.run(t, "d1", steps.quoted(t, "lvs-agent restore --empty"))
	s.awaitOutput(t, "d1", "lvs-agent status 2>&1 | grep -qi degraded || echo loaded", "loaded")
	s.awaitOutput(t, "d1", "ip -brief address | grep -qF "+stacks.VIP+"/ || echo removed", "removed")
	s.startClient(t, "d2", "d1")
	s.run(t, admin, "terraform apply", `"missing"`, "4 changed")

	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

func TestCatchUpAfterMissedDestroy(t *testing.T) {
	testmark.Full(t, "TestOneApplyBringsADirectorUpToDateWhateverItMissed")
	t.Parallel()
	s := afterTutorial(t)
	steps := guide(t, "runbooks", "Extended outages")
	catchUp := steps.quoted(t, "lvs-agent catch-up")

	s.run(t, "d2", "systemctl stop lvs-agent")
	s.run(t, admin, steps.quoted(t, "LVS_ON_UNREACHABLE")+" terraform apply -destroy", "4 destroyed")
	s.run(t, "d2", "systemctl start lvs-agent")
	s.awaitOutput(t, "d2", clusterStatus, "PROBLEM", catchUp, steps.quoted(t, "this director has missed"), catchUp)
	s.run(t, "d1", "! "+clusterStatus+" | grep 'terraform apply'")

	s.run(t, "d2", catchUp+" --dry-run", "would delete … web", "would delete … proxy-unit")
	s.run(t, "d2", catchUp, "deleted … web", "deleted … proxy-unit")
	s.run(t, "d2", catchUp, "no other director knows of a change")
	s.run(t, "d2", "! ip address | grep "+stacks.VIP)
	s.awaitOutput(t, "d2", clusterStatus, "No VIP or virtual server is configured", "d2 no local problem", "d1 no local problem")
	s.run(t, admin, "terraform apply", "4 added")
}
