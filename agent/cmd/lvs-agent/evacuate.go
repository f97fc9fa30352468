package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/evacuation"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxSilence is how long a shutdown waits for a response from systemd or the agent. A frozen agent's drains expire by then.
const maxSilence = 5 * time.Second

func evacuateCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "evacuate",
		Short: "Move the VIPs away and wait for their connections during a shutdown",
		Long: "Move the VIPs away and wait for their connections during a shutdown.\n\n" +
			"lvs-agent-shutdown.service runs this command before other services stop, and limits how long it takes. It\n" +
			"applies to VRRP instances with a drain_timeout above zero, and does nothing unless the system is stopping.\n" +
			"To move a VIP at another time, use lvs-agent failover.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := evacuate(cmd.Context(), cmd.OutOrStdout()); err != nil {
				return fmt.Errorf("not waiting for open connections: %w", err)
			}
			return nil
		},
	}
}

func evacuate(ctx context.Context, w io.Writer) error {
	// The unit also stops when an operator restarts it, or when the package is removed.
	state, err := systemdProperty(ctx, "SystemState")
	if err != nil {
		return err
	}
	if state != "stopping" {
		fmt.Fprintln(w, "The system is not shutting down, so no VIP moves.")
		return nil
	}

	mainPID, err := systemdProperty(ctx, "MainPID", "lvs-agent.service")
	if err != nil {
		return err
	}
	pid, err := strconv.Atoi(mainPID)
	if err != nil || pid == 0 {
		return errors.New("lvs-agent.service is not running")
	}

	shutdown := evacuation.Shutdown{Reboot: isRebooting(ctx)}
	return evacuation.Request(ctx, pid, shutdown, maxSilence, func(line string) { fmt.Fprintln(w, spec.Printable(line)) })
}

// isRebooting is false in doubt, because a poweroff may be running on a battery, and must not wait for a partner.
func isRebooting(ctx context.Context) bool {
	jobs, _ := systemdProperty(ctx, "Job", "reboot.target", "kexec.target", "soft-reboot.target")
	return jobs != ""
}

// systemdProperty returns a property of a unit, or else of the manager. systemctl also works without D-Bus.
func systemdProperty(ctx context.Context, name string, unit ...string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, maxSilence)
	defer cancel()

	args := append([]string{"show", "--property=" + name, "--value"}, unit...)
	value, err := exec.CommandContext(ctx, "systemctl", args...).Output()
	if err != nil {
		return "", fmt.Errorf("systemctl %s: %w: without systemd, use lvs-agent failover --wait-for-drain NAME", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(value)), nil
}

// serveEvacuations responds to lvs-agent evacuate, until stop is called.
func serveEvacuations(ctx context.Context, a evacuation.Agent, log *slog.Logger) (stop func()) {
	stop, err := evacuation.Serve(ctx, a)
	if err != nil {
		log.Warn("a shutdown will not wait for open connections; run lvs-agent failover --wait-for-drain NAME first", "error", err)
		return func() {}
	}
	return stop
}
