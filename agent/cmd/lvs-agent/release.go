package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

// releaseTimeout bounds the command, because a service manager waits for it.
const releaseTimeout = 10 * time.Second

func releaseCommand() *cobra.Command {
	var file string
	var kernel, list, force bool
	cmd := &cobra.Command{
		Use:   "release",
		Short: "Remove the VIPs, and optionally the IPVS services, left by a crashed agent",
		Long: "Remove the VIPs that a crashed agent left in the kernel and, with --ipvs, its IPVS services.\n\n" +
			"The systemd unit does not run this command, so that a restarted agent can resume as active. If VIPs must not\n" +
			"outlive an agent that cannot start, add it as ExecStopPost=. Addresses and services that the agent does not\n" +
			"manage are kept. The command fails if an agent is running with the same state_dir.\n\n" +
			"If keepalived, kube-vip, Pacemaker or another agent is running, or another program has added one of the VIPs, the\n" +
			"command keeps what that program may be using, including all IPVS services, and prints the reason.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			c, err := config.Load(file)
			if err != nil {
				return err
			}

			open := daemon.OpenLeftovers
			if force {
				open = daemon.ForceOpenLeftovers
			}
			l, err := open(c, logger(c.Log))
			if err != nil {
				return err
			}
			defer func() { err = errors.Join(err, l.Close()) }()

			if reason := l.ReasonToKeep(); reason != "" {
				fmt.Fprintf(cmd.ErrOrStderr(), "lvs-agent: %s, so the VIPs, routes, IPVS services and settings that it may use are kept. "+
					"If it uses none of the agent's, release --force removes them.\n", reason)
			}

			ctx, cancel := context.WithTimeout(cmd.Context(), releaseTimeout)
			defer cancel()

			if list {
				return listLeftovers(ctx, l, kernel, cmd.OutOrStdout())
			}

			err = l.ReleaseAddresses()
			if kernel {
				err = errors.Join(err, l.ReleaseServices(ctx), l.ReleaseSettings(ctx))
			}
			return err
		},
	}

	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "path to the configuration file")
	cmd.Flags().BoolVar(
		&kernel,
		"ipvs",
		false,
		"also remove the agent's IPVS services and sync daemons, and restore the settings other than IP forwarding and conntrack; drops established connections",
	)
	cmd.Flags().BoolVar(&list, "dry-run", false, "list what would be removed, one item per line, without removing it")
	cmd.Flags().BoolVar(&force, "force", false, "also remove what another program, such as keepalived, may be using")
	return cmd
}

// listLeftovers prints the leftover VIPs, and also the IPVS objects if kernel is set.
func listLeftovers(ctx context.Context, l *daemon.Leftovers, kernel bool, w io.Writer) error {
	addresses, err := l.Addresses()
	for _, a := range addresses {
		fmt.Fprintf(w, "address %s on %s\n", a.Prefix, a.Interface)
	}
	if !kernel {
		return err
	}

	services, errServices := l.Services(ctx)
	for _, k := range services {
		fmt.Fprintf(w, "IPVS service %s\n", k)
	}

	settings, errSettings := l.Settings()
	for _, s := range settings {
		fmt.Fprintf(w, "IPVS setting %s\n", s.Field)
	}
	return errors.Join(err, errServices, errSettings)
}
