package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func connectionsCommand() *cobra.Command {
	var to connection
	var filter spec.ConnectionFilter
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "connections",
		Short: "Show which real server each client is on",
		Long: "Show which real server each client is on, from this director's connection table. A backup knows only the\n" +
			"connections that it has learned through connection sync.\n\n" + tokenHelp,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			director, err := to.open()
			if err != nil {
				return err
			}
			found, err := director.Connections(cmd.Context(), filter)
			if err != nil {
				return err
			}
			if found.Truncated {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning: the list is incomplete: it reached --limit, or the table is too large to read in time")
			}
			if asJSON {
				return view.PrintJSONLines(cmd.OutOrStdout(), found.Connections)
			}
			view.PrintConnections(view.ScreenOf(cmd.OutOrStdout()), found.Connections)
			return nil
		},
	}
	to.flags(cmd)
	cmd.Flags().StringVar(&filter.Client, "client", "", "only this client: an address, ADDRESS:PORT or a network")
	cmd.Flags().StringVar(&filter.VirtualServer, "virtual-server", "", "only the virtual server with this name")
	cmd.Flags().StringVar(&filter.RealServer, "real-server", "", "only this real server: an address, ADDRESS:PORT or a network")
	cmd.Flags().StringVar(&filter.State, "state", "", "only this state, such as established, or template for persistence")
	cmd.Flags().IntVar(&filter.Limit, "limit", 1000, "stop after this many connections, at most 100000")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, one connection per line")
	return cmd
}
