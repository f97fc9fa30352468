package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

func versionCommand() *cobra.Command {
	var file string
	var layout bool
	cmd := &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if !layout {
				fmt.Fprintln(cmd.OutOrStdout(), "lvs-agent", version)
				return nil
			}
			c, err := config.Load(file)
			if err != nil {
				return err
			}
			number, err := daemon.StateLayout(c)
			if err != nil {
				return err
			}
			fmt.Fprintln(cmd.OutOrStdout(), number)
			return nil
		},
	}
	// packaging/scripts/preinstall.sh of other versions uses this flag before it replaces the binary.
	cmd.Flags().BoolVar(
		&layout,
		"state-layout",
		false,
		"print the layout version of the state on disk instead; an agent rejects a layout newer than its own",
	)
	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "path to the configuration file")
	return cmd
}
