package main

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/drain"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// drainRequestTimeout is longer than a change of the kernel's table takes.
const drainRequestTimeout = 30 * time.Second

func drainCommand() *cobra.Command {
	to := connection{timeout: drainRequestTimeout}
	var d drain.Command
	var onlyHere bool

	cmd := &cobra.Command{
		Use:   "drain [VIRTUAL_SERVER] ADDRESS[:PORT]",
		Short: "Drain a real server or a whole host for maintenance",
		Long: "Drain a real server for maintenance, on all directors. With only an address, drain that host in every virtual server.\n" +
			"The server has weight 0 and receives no new connections until you undo the drain, even if the agent restarts.\n" +
			"Established connections can finish. A drain does not appear as a change in Terraform plans.\n\n" +
			"The other directors require a token in LVS_TOKEN. Without one, nothing is changed. An unreachable director fails\n" +
			"the command, but the others are changed, and it copies the change when it returns.",
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if d.Wait < 0 || d.MinRemaining < 0 {
				return errors.New("--wait and --min-remaining cannot be negative")
			}
			if d.Target, err = drain.ParseTarget(args); err != nil {
				return err
			}

			everywhere, _ := cmd.Flags().GetBool("cluster")
			d.Scope = client.DrainScope(everywhere && !onlyHere)

			directors, err := to.openCluster(cmd, d.Scope)
			if err != nil {
				return err
			}
			d.Out, d.Warnings = cmd.OutOrStdout(), cmd.ErrOrStderr()
			return d.Run(cmd.Context(), directors)
		},
	}

	to.flags(cmd)
	cmd.Flags().BoolVar(&d.Undo, "undo", false, "return the server to service")
	cmd.Flags().DurationVar(&d.Wait, "wait", 0,
		"how long to wait for the connections to close before UDP flows are moved, or with --undo for a new health check to pass")
	cmd.Flags().IntVar(&d.MinRemaining, "min-remaining", 0, "change nothing unless each virtual server keeps this many other servers in service, and its quorum")
	cmd.Flags().BoolVar(&onlyHere, "local", false, "change only this director; a failover sends clients to the server again")
	cmd.Flags().Bool("cluster", true, "change all known directors")
	cmd.MarkFlagsMutuallyExclusive("local", "cluster")
	cmd.MarkFlagsMutuallyExclusive("undo", "min-remaining")
	return cmd
}

// openCluster connects to a director, and with the operator's credential to those that it knows.
func (c *connection) openCluster(cmd *cobra.Command, scope client.DrainScope) ([]*client.Client, error) {
	isLocal := c.endpoint == ""
	director, err := c.open()
	if err != nil {
		return nil, err
	}
	own, err := director.Snapshot(cmd.Context())
	if err != nil {
		return nil, err
	}

	// agent.hcl describes only the local agent.
	var local *config.Config
	others := own.Partners
	if file, err := config.Load(c.file); err == nil && isLocal {
		local = &file
		others = peers.Known(&file, others)
	}

	directors := []*client.Client{director}
	if scope != client.AllDirectors {
		return directors, nil
	}
	if len(others) == 0 && len(own.VRRPInstances)+len(own.AnycastAddresses) > 0 {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s knows of no other directors: if there are any, list them in partners.endpoints in agent.hcl\n",
			spec.Printable(own.Name))
	}

	for _, name := range slices.Sorted(maps.Keys(others)) {
		other, err := c.openWriter(local, name, others[name])
		if err != nil {
			return nil, fmt.Errorf("nothing was changed: %w", err)
		}
		directors = append(directors, other)
	}
	return directors, nil
}
