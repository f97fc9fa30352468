package procedures

import (
	"fmt"
	"os/exec"
	"testing"
)

const haproxyFrontend = `frontend web
  %s
  %s
  http-request return content-type text/plain string %s
`

func TestREADMEExample(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	example := readSection(t, "README.md", "Example: a VIP for HAProxy")

	// The hosts have only what the example says that it assumes.
	s.joinAgents(t)
	s.run(t, admin, "ssh d1 sudo tar -cC /etc/lvs-agent ca.pem token | tar -xC "+example.quoted(t, "~/"))
	for _, n := range s.Directors {
		frontend := fmt.Sprintf(haproxyFrontend, example.quoted(t, "bind"), example.quoted(t, "monitor-uri"), n.Name)
		s.run(t, n.Name, "echo '"+frontend+"' >>/etc/haproxy/haproxy.cfg; systemctl start haproxy")
	}

	s.cloneModules(t)
	s.run(t, admin, example.blocks(t, "shell")[0]+"mv modules ~") // the site runs each command in the home directory
	s.write(t, "main.tf", example.blocks(t, "hcl")[0])
	s.run(t, admin, example.quoted(t, "terraform init"))
	wantNoWarning(t, s.run(t, admin, example.quoted(t, "terraform apply")))
	s.awaitServer(t, "d1")
	s.wantSettled(t)

	s.run(t, "d1", "systemctl stop haproxy")
	s.awaitServer(t, "d2")
}

// cloneModules makes the working directory a clone of this repository, as far as the example needs one.
func (s *site) cloneModules(t *testing.T) {
	t.Helper()
	archive, err := exec.CommandContext(t.Context(), "tar", "-cC", repository, "examples/modules").Output()
	must(t, err)
	s.write(t, "modules.tar", string(archive))
	s.run(t, admin, "tar -xf modules.tar")
}
