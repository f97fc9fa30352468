package procedures

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/gateway"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestGatewayGuide(t *testing.T) {
	testmark.Full(t, "TestDownloadsSurviveMovesOnlyWhileConntrackdRuns")
	t.Parallel()
	s := withExample(t, "gateway", gateway.NAT())
	s.startService(t)
	wantNoWarning(t, s.applyExample(t))
	setup := guide(t, "gateway", "Gateway")
	s.perform(t, "d1", setup.commands(t)...)
	s.awaitOutput(t, "d1", clusterStatus, setup.quoted(t, "test client"))

	drill := guide(t, "gateway", "Gateway drill").commands(t)
	s.perform(t, "d2", drill[0])
	s.awaitOutput(t, "d1", clusterStatus, "gateway-outside backup active")
	s.perform(t, "d1", drill[1:]...)

	nat := guide(t, "gateway", "NAT and stateful firewalls")
	for _, n := range s.Directors {
		s.run(t, n.Name, nat.blocks(t, "shell")[0])
	}
	s.write(t, "terraform.tfvars", nat.quoted(t, "conntrackd ="))
	s.perform(t, "d1", newCommand(admin, "terraform apply"))
	s.wantSettled(t)

	s.run(t, "d1", "systemctl stop conntrackd")
	s.perform(t, "d1", parseBlock(nat.blocks(t, "")[0], false)...)
	s.run(t, "d1", "systemctl start conntrackd")
}
