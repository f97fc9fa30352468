package procedures

import (
	"context"
	"runtime"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const (
	// operator is the only user who can log in to the hosts other than the admin host. It has sudo.
	operator = "sysadmin"
	// eraseAgent leaves a director as a new installation does.
	eraseAgent = "systemctl stop lvs-agent; rm -rf /etc/lvs-agent/* /var/lib/lvs-agent/* /run/lvs-agent/*"
)

// site has the hosts of the guides. Terraform works in root's home directory on the admin host.
type site struct {
	*stacks.Site
	hosts map[string]*stacks.Node
	// proxy is set once the directors run it.
	proxy tutorialProxy
	// admitting waits for a running lvs-agent admit, or is nil.
	admitting func() string
}

// newSite returns d1, d2 and the admin host, with the programs installed but not set up. The test must leave the site
// settled, so one that causes a fault also repairs it.
func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{Site: stacks.MustSite(t, 0), hosts: map[string]*stacks.Node{}}
	s.addAdmin(t)
	s.addDirector(t, "d1", "192.0.2.11")
	s.addDirector(t, "d2", "192.0.2.12")

	t.Cleanup(func() {
		if !t.Failed() && !t.Skipped() {
			s.wantSettled(t)
		}
	})
	return s
}

// adminSetup confirms each apply, and saves CPU time.
const adminSetup = `export TF_CLI_ARGS=-no-color TF_CLI_ARGS_apply=-auto-approve CHECKPOINT_DISABLE=1 TF_DISABLE_PLUGIN_TLS=1 GOGC=400
ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
printf '%s\n' 'User ` + operator + `' 'StrictHostKeyChecking accept-new' 'KexAlgorithms curve25519-sha256' >~/.ssh/config`

func (s *site) addAdmin(t *testing.T) {
	t.Helper()
	ctx := t.Context()
	n, err := s.AddNode(ctx, admin, "192.0.2.2")
	must(t, err)
	s.hosts[admin] = n

	const plugins = "/root/.terraform.d/plugins/"
	const provider = "registry.terraform.io/lvs-director/lvs/0.0.1/linux_" + runtime.GOARCH + "/terraform-provider-lvs"
	must(t,
		n.CopyFile(ctx, s.Programs.Terraform, "/usr/bin/terraform"),
		n.CopyFile(ctx, s.Programs.Agent, "/usr/bin/lvs-agent"),
		n.CopyFile(ctx, s.Programs.Provider, plugins+provider),
		n.Run(ctx, "cd "+plugins+"; cp -al registry.terraform.io registry.opentofu.org"))
	s.run(t, admin, adminSetup)
}

const hostSetup = `useradd --create-home --shell /bin/bash ` + operator + `
echo '` + operator + ` ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/operator
systemctl start ssh`

// addHost boots a host to which the admin host can log in by name.
func (s *site) addHost(t *testing.T, name, address string) *stacks.Node {
	t.Helper()
	ctx := t.Context()
	n, err := s.AddNode(ctx, name, address)
	must(t, err)
	s.hosts[name] = n

	key, err := s.hosts[admin].Output(ctx, "echo "+address+" "+name+" >>/etc/hosts; cat ~/.ssh/id_ed25519.pub")
	must(t, err, n.WriteFile(ctx, "/etc/skel/.ssh/authorized_keys", key), n.Run(ctx, hostSetup))
	return n
}

// addDirector boots a host with the agent's files.
func (s *site) addDirector(t *testing.T, name, address string) {
	t.Helper()
	n := s.addHost(t, name, address)
	must(t, s.InstallAgent(t.Context(), n))
	s.Directors = append(s.Directors, n)
}

// wantSettled checks that all directors report no problem, and that a plan has no change or warning.
func (s *site) wantSettled(t *testing.T) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context()) // which is canceled before a test's cleanup
	must(t, s.AwaitAllIsWell(ctx))

	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	plan, err := s.hosts[admin].Output(ctx, keepSession+enterHome(admin)+"terraform plan -detailed-exitcode")
	t.Logf("terraform plan\n%s", plan)
	must(t, err)
	wantNoWarning(t, plan)
}

func wantNoWarning(t *testing.T, output string) {
	t.Helper()
	if titles := director.Warnings(output); len(titles) > 0 {
		t.Errorf("Terraform warns: %q", titles)
	}
}
