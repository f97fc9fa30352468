package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
)

func validateCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "validate",
		Short: "Validate the configuration file and check that the service can start",
		Long: "Validate the configuration file and check that the service can start with it on this host.\n\n" +
			"When run as root, the command reads certificates, tokens and state as the service's user. If the file is not the\n" +
			"service's own, problems with this host are only warnings, because the file may be intended for another host.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := config.Load(file)
			if err == nil {
				err = daemon.CheckPrograms(cmd.Context(), c)
			}
			if err != nil {
				return err
			}

			for _, warning := range []string{daemon.OmittedAccess(c), daemon.UncertifiedAddress(c)} {
				if warning != "" {
					fmt.Fprintln(cmd.ErrOrStderr(), "warning:", warning)
				}
			}

			own := ""
			if file == defaultConfigFile {
				own = file
			}
			problems := daemon.CheckStart(cmd.Context(), own, c)
			if own != "" && !isInService() && len(problems) > 0 {
				return errors.Join(problems...)
			}

			for _, problem := range problems {
				fmt.Fprintln(cmd.ErrOrStderr(), "warning:", problem)
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s is valid\n", file)
			return nil
		},
	}

	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "path to the configuration file")
	return cmd
}

// isInService reports whether the service runs this command before the agent (ExecStartPre=). The agent can start without
// its API, so an API error must not block it.
func isInService() bool { return process.InAgentService() }
