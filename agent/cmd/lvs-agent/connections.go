package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func connectionsCommand() *cobra.Command {
	var to connection
	var filter spec.ConnectionFilter
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "connections",
		Short: "Show which real server each client is connected to",
		Long: "Show which real server each client is connected to, from this director's connection table. A backup director\n" +
			"lists only the connections that it has learned through connection sync.\n\n" + tokenHelp,
		Args: cobra.NoArgs,
		RunE: to.run(func(cmd *cobra.Command, _ []string, director *client.Client) error {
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
		}),
	}

	to.flags(cmd)
	cmd.Flags().StringVar(&filter.Client, "client", "", "filter by client: an address, ADDRESS:PORT or a network")
	cmd.Flags().StringVar(&filter.VirtualServer, "virtual-server", "", "filter by virtual server name")
	cmd.Flags().StringVar(&filter.RealServer, "real-server", "", "filter by real server: an address, ADDRESS:PORT or a network")
	cmd.Flags().StringVar(&filter.State, "state", "", "filter by state, such as established, or template for persistence templates")
	cmd.Flags().IntVar(&filter.Limit, "limit", 1000, "maximum number of connections to list, up to 100000")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, one connection per line")
	return cmd
}
