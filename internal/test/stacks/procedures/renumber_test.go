package procedures

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestRenumberingBothDirectors(t *testing.T) {
	testmark.Full(t, "TestRunbooks")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t, step{"backup", s.renumberBackup}, step{"holder with the CA key", s.renumberHolder})
}

func (s *site) renumberBackup(t *testing.T) {
	s.startClient(t, "d1")
	s.changeAddress(t, "d2", "192.0.2.12", "192.0.2.32")

	s.follow(t, "runbooks", "Renumber a director")
	s.wantSettled(t)
}

func (s *site) renumberHolder(t *testing.T) {
	s.startClient(t, "d1", "d2", "d1")
	runbook := guide(t, "runbooks", "Renumber a director")
	s.run(t, "d1", runbook.quoted(t, "lvs-agent failover --wait-for-drain"))
	s.changeAddress(t, "d1", "192.0.2.11", "192.0.2.31")

	forD1 := strings.NewReplacer("d2#", "d1#", "192.0.2.12", "192.0.2.11", "192.0.2.32", "192.0.2.31")
	commands := section(forD1.Replace(string(runbook))).commands(t)
	commands = slices.Replace(commands, 1, 3, newCommand("d1", runbook.quoted(t, "lvs-agent renew")))
	s.enter(t, commands...)
	s.awaitServer(t, "d2")

	s.run(t, "d1", runbook.quoted(t, "lvs-agent failover --undo"))
	s.awaitServer(t, "d1")
	s.wantSettled(t)
}

// changeAddress does what the runbook leaves to the reader, on the host and in the provider block.
func (s *site) changeAddress(t *testing.T, host, from, to string) {
	t.Helper()
	const renumber = "ip address del %s/24 dev eth0; ip address add %s/24 dev eth0; ip route replace default via %s"
	s.run(t, host, fmt.Sprintf(renumber, from, to, stacks.RouterAddress))
	s.edit(t, from+":8443", to+":8443")
}
