package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

func unfenceCommand() *cobra.Command {
	var to connection
	cmd := &cobra.Command{
		Use:   "unfence INSTANCE",
		Short: "Let a superseded database have its VIPs again",
		Long: "Let a superseded database have its VIPs again.\n\n" +
			"Run this on the director of that database, after stopping every other primary. Clients lose the writes that only\n" +
			"another database has. The command needs no other director, and is recorded in the audit log.\n\n" +
			"If the VRRP instance tracks no superseded database on this director, the exit status is 1.\n\n" + tokenHelp,
		Args: cobra.ExactArgs(1),
		RunE: to.run(func(cmd *cobra.Command, args []string, director *client.Client) error {
			if err := director.Unfence(cmd.Context(), args[0]); err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "%s is no longer fenced on this director; make every other database a replica of this one\n", args[0])
			return nil
		}),
	}

	to.flags(cmd)
	return cmd
}
