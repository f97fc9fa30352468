package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/install"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// apiPort is the default port of the agent.
const apiPort = 8443

func initCommand() *cobra.Command {
	var d install.Director
	var address, bundle string
	var admits, migrates bool
	cmd := &cobra.Command{
		Use:   "init",
		Short: "Set up a new director: create its CA, certificates, token and agent.hcl",
		Long: "Set up a new director: create a CA, server and Terraform certificates, a token, and agent.hcl.\n\n" +
			"With --join and a join code from lvs-agent admit, the director joins an existing cluster instead. It generates its\n" +
			"own private key, receives a certificate from the cluster's CA, and accepts the same tokens.\n\n" +
			"On a director that is already set up, --keepalived only appends the missing program blocks to agent.hcl.\n\n" +
			"Existing files are never overwritten, and new files are readable only by their owner.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if admits && !d.Starts {
				return errors.New("--admit requires --start: to join directors without starting them, run lvs-agent admit afterward")
			}
			if d.Starts {
				if err := canStartService(d.Dir); err != nil {
					return err
				}
			}

			hasBundle := cmd.Flags().Changed("bundle") // an empty variable must not create a CA here
			if migrates {
				d.Programs, err = keepalivedPrograms()
				repeatsAfterMigration := hasBundle && d.IsInstalled() && errors.Is(err, migration.ErrNotRunning)
				if err != nil && !repeatsAfterMigration {
					return fmt.Errorf("--keepalived: %w", err)
				}
			}

			if hasBundle {
				return installBundle(cmd, d, bundle)
			}
			if formsCluster := admits || d.Join != ""; migrates && d.IsInstalled() && !formsCluster {
				return addPrograms(cmd, d)
			}

			if err := checkHostName(d.Name); err != nil {
				return err
			}
			d.Address, err = parseAddress(address, apiPort)
			if err != nil {
				return err
			}
			d.Others, _ = hostAddresses() // without any there is --address

			if err := d.Make(cmd.Context()); err != nil {
				return err
			}
			announcePrograms(cmd.OutOrStdout(), d.Programs)

			if admits {
				return startPair(cmd, d, admission{dir: d.Dir, migrates: migrates})
			}
			fmt.Fprint(cmd.OutOrStdout(), d.NextSteps())
			return startIfRequested(cmd, d)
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
	cmd.Flags().BoolVar(&d.Starts, "start", false, "enable and start the systemd service")
	cmd.Flags().BoolVar(&admits, "admit", false, "with --start, wait for a second director to join, and check that its agent responds")
	cmd.Flags().BoolVar(&migrates, "keepalived", false, "allow the scripts and tracked files of the keepalived that runs on this host")

	cmd.MarkFlagsMutuallyExclusive("admit", "join")
	for _, flag := range []string{"join", "name", "address", "admit"} {
		cmd.MarkFlagsMutuallyExclusive("bundle", flag)
	}
	return cmd
}

func installBundle(cmd *cobra.Command, d install.Director, bundle string) error {
	d.Address, _ = parseAddress("", apiPort) // most bundles have an address
	wasInstalled := d.IsInstalled()
	report, renewed, err := d.InstallBundle(cmd.Context(), bundle)
	printRenewed(cmd, renewed)
	if err != nil {
		return err
	}

	if wasInstalled && d.Programs != "" {
		fmt.Fprint(cmd.OutOrStdout(), report)
		return addPrograms(cmd, d)
	}
	announcePrograms(cmd.OutOrStdout(), d.Programs)
	fmt.Fprint(cmd.OutOrStdout(), report)
	return startIfRequested(cmd, d)
}

// startPair starts the first director, admits the second one, and prints the provider block for both.
func startPair(cmd *cobra.Command, d install.Director, second admission) error {
	out := cmd.OutOrStdout()
	fmt.Fprintf(out, "Created director %s at %s.\n", d.Name, d.Address)
	if err := startIfRequested(cmd, d); err != nil {
		return err
	}

	guest, err := second.run(cmd)
	if err != nil || !guest.Address.IsValid() {
		fmt.Fprint(out, "\n", d.NextSteps())
		return err
	}

	if err = checkJoin(cmd.Context(), d.Dir, guest); err == nil {
		fmt.Fprintf(out, "%s has joined, and responds at %s.\n", spec.Printable(guest.Name), guest.Address)
	}
	fmt.Fprint(out, "\n", d.TerraformSteps(guest))
	return err
}

func checkHostName(name string) error {
	if !regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9.-]{0,61}[A-Za-z0-9])?$`).MatchString(name) {
		return fmt.Errorf("--name: %q is not a valid host name: use letters, digits, dots and hyphens", name)
	}
	return nil
}
