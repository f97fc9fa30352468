package main

import (
	"context"
	"embed"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// The whole configuration of each program. keepalived's directory is copied to the root of both directors.
var (
	//go:embed main.tf
	terraformFiles embed.FS
	//go:embed keepalived
	keepalivedFiles embed.FS
)

// program balances the service.
type program interface {
	// Stringer returns the name of the program and of its systemd unit.
	fmt.Stringer
	// install sets up the service on both directors, and enables it at boot.
	install(ctx context.Context, s *site) error
	// failover returns the shell commands that move the VIP away from a director, and that let it return.
	failover() (begin, undo string)
	// schedulerCommand returns the shell command that selects the scheduler for a stalled backend, or the usual one.
	schedulerCommand(service netip.AddrPort, forStall bool) string
}

// agent is lvs-agent, configured by Terraform.
type agent struct {
	*vms.Agent
	terraform, bin string
}

func (agent) String() string { return bench.Agent }

func (agent) failover() (begin, undo string) {
	return "lvs-agent failover web", "lvs-agent failover --undo web"
}

// schedulerCommand keeps the default.
func (agent) schedulerCommand(netip.AddrPort, bool) string { return "true" }

func (a agent) install(ctx context.Context, s *site) error {
	for i := range s.Directors {
		if err := a.Install(ctx, s.Site, i); err != nil {
			return err
		}
	}

	source := filepath.Join(s.Network.Dir(), "source")
	if err := os.Mkdir(source, 0o755); err != nil {
		return err
	}
	if err := s.eachFile(terraformFiles, func(path, text string) error {
		return os.WriteFile(filepath.Join(source, path), []byte(text), 0o644)
	}); err != nil {
		return err
	}
	t, err := director.DevelopTerraform(s.Client, a.terraform, filepath.Join(a.bin, "terraform-provider-lvs"), source, s.Network.Dir(), nil)
	if err != nil {
		return err
	}
	for _, credential := range []string{"ca.pem", "token"} {
		if err := os.Symlink(filepath.Join(a.CA, credential), filepath.Join(t.Dir(), credential)); err != nil {
			return err
		}
	}
	if output, err := t.Run(ctx, "apply", "-auto-approve"); err != nil {
		return fmt.Errorf("terraform apply: %w\n%s", err, output)
	}
	return nil
}

// keepalived is Debian's keepalived.
type keepalived struct{}

func (keepalived) String() string { return "keepalived" }

func (keepalived) failover() (begin, undo string) {
	return "echo 1 >/run/failover", "echo 0 >/run/failover"
}

func (keepalived) schedulerCommand(service netip.AddrPort, forStall bool) string {
	scheduler := "mh -b mh-fallback,mh-port"
	if forStall {
		scheduler = "wlc"
	}
	return fmt.Sprintf("ipvsadm -E -t %s -s %s", service, scheduler)
}

func (keepalived) install(ctx context.Context, s *site) error {
	for _, d := range s.Directors {
		if err := s.eachFile(keepalivedFiles, func(path, text string) error {
			return d.WriteFile(ctx, strings.TrimPrefix(path, "keepalived"), strings.NewReader(text), 0o644)
		}); err != nil {
			return err
		}
		if _, err := vms.Shell(ctx, d, "systemctl restart systemd-modules-load systemd-sysctl; systemctl enable --now keepalived"); err != nil {
			return err
		}
	}
	return nil
}
