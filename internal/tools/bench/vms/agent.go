package vms

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// Agent installs lvs-agent on directors. They share a CA, so that they can read each other.
type Agent struct {
	program, deb string
	// CA is the directory with ca.pem and token. Prepare creates it.
	CA string
}

// AgentFlags adds the flags -agent and -package.
func AgentFlags() *Agent {
	a := &Agent{}
	flag.StringVar(&a.program, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program, for its version and the certificates")
	flag.StringVar(&a.deb, "package", "", "the agent's Debian package")
	return a
}

// Prepare checks the prerequisites and creates the CA. If it succeeds, the caller must call Close.
func (a *Agent) Prepare(ctx context.Context) (err error) {
	switch {
	case a.deb == "":
		return errors.New("-package is required")
	case !lab.HasRoot():
		return errors.New("the VMs need network namespaces, and so root")
	}

	if a.CA, err = os.MkdirTemp("", "lvs-bench-ca-"); err != nil {
		return err
	}
	if err := a.run(ctx, "ca", "create", a.CA); err != nil {
		return errors.Join(err, a.Close())
	}
	return nil
}

// Close removes the CA.
func (a *Agent) Close() error { return os.RemoveAll(a.CA) }

// Install installs the package on D1 or D2 of a site, and starts the agent without any objects.
func (a *Agent) Install(ctx context.Context, s *Site, index int) error {
	m := s.Directors[index]
	bundle := filepath.Join(a.CA, m.Name()+".bundle")
	err := errors.Join(
		a.run(ctx, "ca", "issue", "--ca", a.CA, "--name", m.Name(), "--address", DirectorAddress(index).String(), bundle),
		CopyFile(ctx, m, bundle, "/root/bundle"),
		os.Remove(bundle),
		CopyFile(ctx, m, a.deb, "/root/agent.deb"))
	if err != nil {
		return err
	}

	_, err = Shell(ctx, m, `
		dpkg --install /root/agent.deb
		lvs-agent init --bundle /root/bundle
		systemctl start lvs-agent`)
	return err
}

// run runs a command of the agent on this host.
func (a *Agent) run(ctx context.Context, args ...string) error {
	if output, err := exec.CommandContext(ctx, a.program, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("lvs-agent %s: %w: %s", strings.Join(args, " "), err, output)
	}
	return nil
}

// CopyFile copies a file of this host to a VM, where only root can read it.
func CopyFile(ctx context.Context, m *machine.Machine, source, path string) error {
	file, err := os.Open(source)
	if err != nil {
		return err
	}
	return errors.Join(m.WriteFile(ctx, path, file, 0o600), file.Close())
}
