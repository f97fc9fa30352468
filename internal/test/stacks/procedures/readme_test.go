package procedures

import (
	"fmt"
	"os/exec"
	"regexp"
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

	configuration := example.blocks(t, "hcl")[0]
	s.write(t, "main.tf", configuration)
	s.useLocalModule(t, configuration)
	s.run(t, admin, example.quoted(t, "terraform init"))
	wantNoWarning(t, s.run(t, admin, example.quoted(t, "terraform apply")))
	s.awaitServer(t, "d1")
	s.wantSettled(t)

	s.run(t, "d1", "systemctl stop haproxy")
	s.awaitServer(t, "d2")
}

var publishedModule = regexp.MustCompile(`(module "\w+") \{\s+source = "github.com/lvs-director/terraform-provider-lvs//(.*)"`)

// useLocalModule overrides a module's source with the same path in this repository, because the site cannot reach GitHub.
func (s *site) useLocalModule(t *testing.T, configuration string) {
	t.Helper()
	module := publishedModule.FindStringSubmatch(configuration)
	if module == nil {
		t.Fatalf("there is no module of this repository in:\n%s", configuration)
	}
	s.write(t, "source_override.tf", fmt.Sprintf(`%s { source = "./%s" }`, module[1], module[2]))

	archive, err := exec.CommandContext(t.Context(), "tar", "-cC", repository, "examples/modules").Output()
	must(t, err)
	s.write(t, "modules.tar", string(archive))
	s.run(t, admin, "tar -xf modules.tar")
}
