package stacks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

// InstallAgent installs the site's package on a host, or else the agent's files, as the tutorial does without a package.
func (s *Site) InstallAgent(ctx context.Context, n *Node) error {
	if s.Package != "" {
		return errors.Join(n.CopyFile(ctx, s.Package, "/root/lvs-agent.deb"), n.Run(ctx, "dpkg --install /root/lvs-agent.deb"))
	}

	packaging := filepath.Join(s.Programs.Repository, "agent", "packaging")
	for _, unit := range []string{"lvs-agent.service", "lvs-agent-shutdown.service", "lvs-agent-hide-keys.path", "lvs-agent-hide-keys.service"} {
		if err := n.CopyFile(ctx, filepath.Join(packaging, unit), "/etc/systemd/system/"+unit); err != nil {
			return err
		}
	}

	return errors.Join(
		n.CopyFile(ctx, s.Programs.Agent, "/usr/bin/lvs-agent"),
		n.CopyFile(ctx, filepath.Join(packaging, "lvs-agent.sysusers"), "/usr/lib/sysusers.d/lvs-agent.conf"),
		n.Run(ctx, "systemd-sysusers; systemctl enable --now lvs-agent-shutdown"))
}

// StartAgents follows the runbook for an unattended setup, and prepares Terraform's working directory.
func (s *Site) StartAgents(ctx context.Context) error {
	if _, err := s.Router.Output(ctx, s.Programs.Agent, "ca", "create", s.secrets()); err != nil {
		return err
	}

	for _, n := range s.Directors {
		if err := s.startAgent(ctx, n); err != nil {
			return err
		}
	}
	return s.installTerraform()
}

func (s *Site) secrets() string { return filepath.Join(s.Dir, "secrets") }

func (s *Site) startAgent(ctx context.Context, n *Node) error {
	bundle := filepath.Join(s.Dir, n.Name+".bundle")
	_, err := s.Router.Output(ctx, s.Programs.Agent, "ca", "issue", "--ca", s.secrets(), "--name", n.Name, "--address", n.Address, bundle)
	if err != nil {
		return err
	}

	return errors.Join(
		s.InstallAgent(ctx, n),
		n.CopyFile(ctx, bundle, "/root/bundle"),
		n.Run(ctx, "lvs-agent init --bundle /root/bundle; systemctl enable --now lvs-agent"))
}

const providerBlock = `terraform {
  required_providers {
    lvs = { source = "lvs-director/lvs" }
  }
}

provider "lvs" {
  directors    = { %s }
  ca_cert_file = "%[2]s/ca.pem"
  token_file   = "%[2]s/token"
}
`

func (s *Site) installTerraform() (err error) {
	var directors []string
	for _, n := range s.Directors {
		directors = append(directors, fmt.Sprintf(`%s = { endpoint = "https://%s:8443" }`, n.Name, n.Address))
	}

	source := filepath.Join(s.Dir, "source")
	err = errors.Join(
		os.Mkdir(source, 0o700),
		os.WriteFile(filepath.Join(source, "provider.tf"), fmt.Appendf(nil, providerBlock, strings.Join(directors, ", "), s.secrets()), 0o600),
		os.Symlink(filepath.Join(s.Programs.Repository, "examples", "modules"), filepath.Join(s.Dir, "modules")))
	if err != nil {
		return err
	}

	s.Terraform, err = director.DevelopTerraform(s.Router, s.Programs.Terraform, s.Programs.Provider, source, filepath.Join(s.Dir, "terraform"), nil)
	return err
}

// Apply replaces the Terraform configuration and applies it. It returns the output, which an error also includes.
func (s *Site) Apply(ctx context.Context, configuration string) (output string, err error) {
	if err := os.WriteFile(filepath.Join(s.Terraform.Dir(), "main.tf"), []byte(configuration), 0o600); err != nil {
		return "", err
	}

	for _, command := range [][]string{{"get"}, {"apply", "-auto-approve"}} {
		if output, err = s.Terraform.Run(ctx, command...); err != nil {
			return output, fmt.Errorf("terraform %s: %w\n%s", command[0], err, output)
		}
	}
	return output, nil
}
