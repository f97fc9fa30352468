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
		Short: "Make the files of a new director: a CA, certificates, a token, agent.hcl",
		Long: "Make the files of a new director: a CA, certificates for the server and for Terraform, a token, and agent.hcl.\n\n" +
			"With --join and a code of lvs-agent admit the director becomes a member of another one's cluster: it gets a\n" +
			"certificate of the same CA, for a private key that it makes itself, and knows the same tokens. Nothing is\n" +
			"overwritten, and only the owner can read what is written.",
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
	cmd.Flags().StringVar(&d.Dir, "dir", filepath.Dir(defaultConfigFile), "the folder to make them in")
	cmd.Flags().StringVar(&d.Name, "name", host, "the director's name")
	cmd.Flags().StringVar(
		&address,
		"address",
		"",
		"where the agent listens: ADDRESS or ADDRESS:PORT; the default is the address that this machine sends from",
	)
	cmd.Flags().StringVar(
		&d.Join,
		"join",
		"",
		"the code that lvs-agent admit prints on the first director, or a copy of that one's folder, with its CA",
	)
	cmd.Flags().StringVar(&bundle, "bundle", "", "install or update the director from this file of lvs-agent ca issue; safe to repeat")
	for _, flag := range []string{"join", "name", "address"} {
		cmd.MarkFlagsMutuallyExclusive("bundle", flag)
	}
	return cmd
}

func checkHostName(name string) error {
	if !regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$`).MatchString(name) {
		return fmt.Errorf("--name: %q is no host name: use letters, digits, dots and hyphens", name)
	}
	return nil
}
