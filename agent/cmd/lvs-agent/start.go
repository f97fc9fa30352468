package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/install"
)

// canStartService reports why init --start would fail, before init writes files or uses a join code.
func canStartService(dir string) error {
	if want := filepath.Dir(defaultConfigFile); filepath.Clean(dir) != want {
		return fmt.Errorf("--start: the service reads %s: omit --dir or --start", want)
	}
	if _, err := os.Stat("/run/systemd/system"); err != nil {
		return errors.New("--start requires systemd: omit it, and start the agent with lvs-agent run")
	}
	if _, err := user.Lookup("lvs-agent"); err != nil {
		return errors.New("--start: the service's user does not exist: install the package, or its units and lvs-agent.sysusers")
	}
	return nil
}

// startIfRequested implements init --start. It returns once the agent is ready.
func startIfRequested(cmd *cobra.Command, d install.Director) error {
	if !d.Starts {
		return nil
	}
	if err := systemctl(cmd.Context(), "enable", "--now", "lvs-agent"); err != nil {
		return fmt.Errorf("the director is set up, but its service did not start: %w\nFix that, and run:\n\n"+
			"    systemctl enable --now lvs-agent", err)
	}
	fmt.Fprintln(cmd.OutOrStdout(), "Started lvs-agent.service.")
	return nil
}

func systemctl(ctx context.Context, arguments ...string) error {
	if output, err := exec.CommandContext(ctx, "systemctl", arguments...).CombinedOutput(); err != nil {
		return fmt.Errorf("systemctl %s: %w: %s", arguments[0], err, bytes.TrimSpace(output))
	}
	return nil
}
