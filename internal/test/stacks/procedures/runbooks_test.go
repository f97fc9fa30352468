package procedures

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// step is a procedure that leaves the site as usable as the tutorial does.
type step struct {
	name string
	run  func(*testing.T)
}

// inTurn runs steps until one fails. They share a site, because a setup costs more than most procedures.
func inTurn(t *testing.T, steps ...step) {
	t.Helper()
	for _, s := range steps {
		if !t.Run(s.name, s.run) {
			t.FailNow()
		}
	}
}

func TestRunbooks(t *testing.T) {
	t.Parallel()
	s := afterTutorial(t)
	s.startClient(t, "d1")

	inTurn(t,
		step{"leaked token", s.rotateToken},
		step{"lost state", s.recoverState},
		step{"drift job", s.detectDrift},
		step{"pipeline", s.mergePullRequests},
		step{"bastion", s.useBastion},
		step{"third director", s.addAndRemoveDirector})
	s.wantSettled(t)
}

func (s *site) rotateToken(t *testing.T) {
	s.run(t, admin, "cp .terraform.d/token leaked")
	s.follow(t, "runbooks", "Rotate a leaked token")

	s.run(t, admin, "mv .terraform.d/token new; cp leaked .terraform.d/token")
	output := s.runWithStatus(t, admin, "LVS_TOKEN=$(cat new) terraform plan", 1)
	for _, n := range s.Directors {
		wantOutput(t, output, n.Name, `token_file = "~/.terraform.d/token" in the provider block (which overrides LVS_TOKEN)`)
	}
	s.run(t, admin, "mv new .terraform.d/token; stat -c %a .terraform.d/token", "600")
}

func (s *site) recoverState(t *testing.T) {
	s.run(t, admin, "rm terraform.tfstate*")
	s.follow(t, "runbooks", "Recover a lost Terraform state")
}

func TestUnattendedSetup(t *testing.T) {
	testmark.Full(t, "TestRunbooks")
	t.Parallel()
	s := newSite(t)

	blocks := guide(t, "runbooks", "Set up directors unattended").blocks(t, "sh")
	s.enter(t, parseBlock(blocks[0], true)...)
	for _, n := range s.Directors {
		s.run(t, admin, "scp "+n.Name+".bundle "+n.Name+":")
	}
	s.setUpProxies(t, nginx)
	s.enter(t, parseBlock(blocks[1], true)...)

	s.write(t, "main.tf", readFile(t, "examples/getting-started/main.tf"))
	s.run(t, admin, "export TF_VAR_interface=eth0; terraform init; terraform apply")
	s.wantSettled(t)
	s.awaitServer(t, "d1")

	s.startClient(t, "d1")
	wantOutput(t, s.follow(t, "runbooks", "Set up directors unattended"), "unchanged", "unchanged", "unchanged", "unchanged", "unchanged")
	s.rotateToken(t)
}

func TestLostCAKey(t *testing.T) {
	testmark.Full(t, "TestRunbooks")
	t.Parallel()
	s := afterTutorial(t)

	inTurn(t, step{"with a copy of the key", s.rejoinWithSavedKey})
	const onDirector = "Keep the new CA on a director"
	for _, heading := range []string{"Replace the director that held the CA key", onDirector} {
		inTurn(t, step{heading, func(t *testing.T) {
			s.run(t, admin, "cp .terraform.d/token leaked")
			s.run(t, "d1", eraseAgent)
			s.awaitServer(t, "d2")
			s.startClient(t, "d2", "d1")

			s.follow(t, "runbooks", heading)
			if heading == onDirector {
				s.copyCredentials(t)
				s.run(t, admin, guide(t, "runbooks", heading).quoted(t, "terraform apply"))
			}

			s.awaitServer(t, "d1")
			s.wantSettled(t)
			s.runWithStatus(t, admin, "LVS_TOKEN=$(cat leaked) lvs-agent history --endpoint https://d2:8443 --ca-cert-file .terraform.d/ca.pem",
				1, "rejected the token from LVS_TOKEN")
		}})
	}
}

func (s *site) rejoinWithSavedKey(t *testing.T) {
	s.run(t, admin, "ssh d1 sudo tar -cC /etc/lvs-agent ca.pem ca-key.pem | ssh d2 'sudo mkdir /root/ca; sudo tar -xC /root/ca'")
	s.run(t, "d1", eraseAgent)
	s.awaitServer(t, "d2")
	s.startClient(t, "d2", "d1")

	commands := guide(t, "runbooks", "Reinstall a director").commands(t)
	commands[0] = newCommand("d2", guide(t, "runbooks", "Replace the director that held the CA key").quoted(t, "lvs-agent admit"))
	commands[1].host = "d1"
	s.enter(t, commands...)

	s.awaitServer(t, "d1")
	s.wantSettled(t)
}
