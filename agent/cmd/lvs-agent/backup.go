package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
)

func backupCommand() *cobra.Command {
	var to connection
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up a director's state to a file",
		Long: "Back up a running director's state to a new file, for use with lvs-agent restore.\n" +
			"The backup contains secrets, so only its owner can read it.\n\n" + tokenHelp + "\nThe token needs the write scope.",
		Args: cobra.ExactArgs(1),
		RunE: to.run(func(cmd *cobra.Command, args []string, director *client.Client) error {
			data, err := director.Backup(cmd.Context())
			if err != nil {
				return err
			}

			if err := newfile.Create(args[0], data); err != nil {
				return fmt.Errorf("write the backup: %w", err)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s: %d bytes\n", args[0], len(data))
			return nil
		}),
	}

	to.flags(cmd)
	return cmd
}

func restoreCommand() *cobra.Command {
	var file, from string
	var empty bool
	cmd := &cobra.Command{
		Use:   "restore --from BACKUP | --empty",
		Short: "Restore this director's state from a backup, or reset it",
		Long: "Restore this director's state from a backup, or reset it to an empty state.\n\n" +
			"Stop the agent first, unless it is degraded because its state is damaged: a degraded agent loads the new state\n" +
			"automatically. The previous state is kept alongside the new one. The agent removes kernel objects that are not in\n" +
			"the new state, provided that the previous state still identifies them as its own.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := config.Load(file)
			if err != nil {
				return err
			}

			var before string
			switch {
			case empty:
				before, err = daemon.RestoreEmpty(c)
			case from != "":
				before, err = daemon.Restore(c, from)
			default: // an unset variable in a script must not delete everything
				err = errors.New(
					"nothing was restored: specify a backup with --from BACKUP, or reset the state with --empty",
				)
			}
			if err != nil {
				return err
			}

			if before != "" {
				fmt.Fprintf(cmd.OutOrStdout(), "the previous state is saved as %s\n", before)
			}
			fmt.Fprintln(cmd.OutOrStdout(), "restored; start lvs-agent if it is not running")
			return nil
		},
	}

	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "path to the configuration file")
	cmd.Flags().StringVar(&from, "from", "", "backup file written by lvs-agent backup")
	cmd.Flags().BoolVar(&empty, "empty", false, "start with an empty state; all objects must be applied again")
	cmd.MarkFlagsOneRequired("from", "empty")
	cmd.MarkFlagsMutuallyExclusive("from", "empty")
	return cmd
}
