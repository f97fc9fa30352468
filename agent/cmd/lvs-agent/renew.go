package main

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/install"
)

func renewCommand() *cobra.Command {
	var dir, ca, join string
	var missing bool
	var addresses []string
	cmd := &cobra.Command{
		Use:   "renew",
		Short: "Renew the certificates that init made, for the same names",
		Long: "Renew the certificates that init made, for the same names: the server's, the one with which the director asks the\n" +
			"others what they do, and Terraform's where it is in the folder.\n\n" +
			"It takes the key of the CA, or a code of lvs-agent admit on the director that has it. An agent that runs shows the new certificate from the next second on.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			defer hideKeysIn(cmd, dir)
			var renewed []install.Renewed
			added, err := parseAddresses(addresses)
			if err != nil {
				return err
			}
			renewal := install.Renewal{Dir: dir, Addresses: withoutPorts(added)}
			if c, err := config.Load(filepath.Join(dir, install.ConfigFile)); err == nil && reachable(c) != "" {
				renewal.Addresses = append(renewal.Addresses, netip.MustParseAddr(reachable(c)))
			}
			switch {
			case join != "":
				renewed, err = renewal.ByCode(cmd.Context(), join)
			case missing:
				renewed, err = install.AddMissing(dir, cmp.Or(ca, dir))
			default:
				renewed, err = renewal.WithCA(cmp.Or(ca, dir))
			}
			if err != nil {
				return err
			}
			printRenewed(cmd, renewed)
			return nil
		},
	}
	cmd.Flags().StringVar(&dir, "dir", filepath.Dir(defaultConfigFile), "the folder that init made")
	cmd.Flags().StringVar(&ca, "ca", "", "the folder with ca.pem and ca-key.pem; left out, it is --dir")
	cmd.Flags().StringVar(&join, "join", "", "the code that lvs-agent admit prints on the first director: the CA's key stays there")
	cmd.Flags().BoolVar(&missing, "missing", false, "renew nothing, and only make what an earlier version did not make")
	cmd.Flags().StringSliceVar(&addresses, "address", nil, "add this IP address to the server certificate, which always gets the one in listen; repeatable")
	cmd.MarkFlagsMutuallyExclusive("missing", "address")
	cmd.MarkFlagsMutuallyExclusive("ca", "join")
	cmd.MarkFlagsMutuallyExclusive("missing", "join")
	return cmd
}

func printRenewed(cmd *cobra.Command, renewed []install.Renewed) {
	for _, r := range renewed {
		fmt.Fprintf(cmd.OutOrStdout(), "%s ends on %s\n", r.File, r.Ends.Format(time.DateOnly))
		if r.Note != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "note:", r.Note)
		}
	}
}
