package main

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent"
	"github.com/lvs-director/terraform-provider-lvs/agent/config"
)

func validateCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{
		Use:   "validate",
		Short: "Check the agent's file, and whether the service could start with it",
		Long: "Check the agent's file, and whether the service could start with it on this machine.\n\n" +
			"As root it reads certificates, tokens and state as the service's user would. For another file than the service's,\n" +
			"which may be for another machine, what is wrong with this one is only a warning.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := config.Load(file)
			if err == nil {
				err = agent.CheckPrograms(cmd.Context(), c)
			}
			if err != nil {
				return err
			}
			for _, warning := range []string{agent.OpenToAll(c), agent.UncertifiedAddress(c)} {
				if warning != "" {
					fmt.Fprintln(cmd.ErrOrStderr(), "warning:", warning)
				}
			}
			own := ""
			if file == defaultConfigFile {
				own = file
			}
			problems := agent.CheckStart(cmd.Context(), own, c)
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
	cmd.Flags().StringVar(&file, "config", defaultConfigFile, "the agent's file")
	return cmd
}

// isInService reports whether the service runs this command before the agent (ExecStartPre=). The agent starts without
// its API, so this must not keep it from that.
func isInService() bool {
	group, err := os.ReadFile("/proc/self/cgroup")
	return err == nil && strings.Contains(string(group), "/lvs-agent.service")
}
