package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	systemd "github.com/coreos/go-systemd/v22/daemon"
	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

func upgradeCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "upgrade",
		Short: "Switch to the installed binary and configuration without downtime",
		Long: "Switch to the installed binary and configuration without downtime.\n\n" +
			"The new process starts alongside the old one, which exits when the handover is complete. VRRP instances keep their\n" +
			"state, the IPVS table is unchanged, and the API stays available. If the handover fails, the old process keeps\n" +
			"running and the exit status is 1. SIGUSR2 starts the same upgrade and logs the result.\n\n" +
			"Run this command as root or as the agent's user.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := config.Load(file)
			if err != nil {
				return err
			}
			result, err := daemon.AskToUpgrade(cmd.Context(), c)
			if err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "lvs-agent %s has taken over as process %d\n", result.Version, result.PID)
			return nil
		},
	}

	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "path to the configuration file")
	return cmd
}

// currentProgram returns the program of this process. The file at its path may have been replaced since.
func currentProgram(capabilities []uintptr) handover.Program {
	path := os.Args[0]
	if !strings.Contains(path, "/") { // found through PATH
		if self, err := os.Executable(); err == nil {
			path = self
		}
	}
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	return handover.Program{Path: path, Args: os.Args, Version: version, Capabilities: capabilities}
}

// onUpgradeSignal returns a channel for SIGUSR2.
func onUpgradeSignal() <-chan os.Signal {
	requests := make(chan os.Signal, 1)
	signal.Notify(requests, syscall.SIGUSR2)
	return requests
}

// upgradeOnSignal upgrades the agent after each signal, until ctx is canceled. The agent logs the result.
func upgradeOnSignal(ctx context.Context, a *daemon.Agent, requests <-chan os.Signal) {
	for {
		select {
		case <-requests:
			_, _ = a.Upgrade(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// notifyOfSuccessor reports the new main PID to the service manager.
func notifyOfSuccessor(pid int, log *slog.Logger) {
	if _, err := systemd.SdNotify(false, fmt.Sprintf("MAINPID=%d", pid)); err != nil {
		log.Warn("cannot notify the service manager of the new main process", "pid", pid, "error", err)
	}
}
