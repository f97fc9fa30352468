package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/install"
)

// apiPort is the default port of the agent.
const apiPort = 8443

func initCommand() *cobra.Command {
	var d install.Director
	var address, bundle string
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Set up a new director: create its CA, certificates, token and agent.hcl",
		Long: "Set up a new director: create a CA, server and Terraform certificates, a token, and agent.hcl.\n\n" +
			"With --join and a join code from lvs-agent admit, the director joins an existing cluster instead. It generates its\n" +
			"own private key, receives a certificate from the cluster's CA, and accepts the same tokens.\n\n" +
			"Existing files are never overwritten, and new files are readable only by their owner.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if cmd.Flags().Changed("bundle") { // an empty variable must not create a CA here
				report, renewed, err := install.FromBundle(cmd.Context(), d.Dir, bundle)
				if err == nil {
					fmt.Fprint(cmd.OutOrStdout(), report)
					printRenewed(cmd, renewed)
				}
				return err
			}
			if err := checkHostName(d.Name); err != nil {
				return err
			}
			if d.Address, err = parseAddress("--address", address, apiPort); err != nil {
				return err
			}
			d.Others, _ = machineAddresses() // without any there is --address
			if err := d.Make(cmd.Context()); err != nil {
				return err
			}
			fmt.Fprint(cmd.OutOrStdout(), d.NextSteps())
			return nil
		},
	}
	host, _ := os.Hostname() // without a host name the flag is required
	cmd.Flags().StringVar(&d.Dir, "dir", filepath.Dir(defaultConfigFile), "directory in which to create the files")
	cmd.Flags().StringVar(&d.Name, "name", host, "name of the director")
	cmd.Flags().StringVar(
		&address,
		"address",
		"",
		"agent's listen address, as ADDRESS or ADDRESS:PORT (default: this host's outbound source address)",
	)
	cmd.Flags().StringVar(
		&d.Join,
		"join",
		"",
		"join code from lvs-agent admit on the first director, or a copy of that director's directory, including the CA",
	)
	cmd.Flags().StringVar(&bundle, "bundle", "", "install or update the director from a bundle written by lvs-agent ca issue; safe to repeat")
	for _, flag := range []string{"join", "name", "address"} {
		cmd.MarkFlagsMutuallyExclusive("bundle", flag)
	}
	return cmd
}

func checkHostName(name string) error {
	if !regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$`).MatchString(name) {
		return fmt.Errorf("--name: %q is not a valid host name: use letters, digits, dots and hyphens", name)
	}
	return nil
}
