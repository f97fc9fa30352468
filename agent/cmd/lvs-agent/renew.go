package main

import (
	"cmp"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/install"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

func renewCommand() *cobra.Command {
	var dir, ca, join string
	var missing bool
	var addresses []string
	cmd := &cobra.Command{
		Use:   "renew",
		Short: "Renew the certificates created by init",
		Long: "Renew the certificates created by init, keeping their names: the server certificate, the certificate that the\n" +
			"director uses to query other directors, and Terraform's client certificate if it is in the directory.\n\n" +
			"Renewal requires the CA key, or a join code from lvs-agent admit on the director that has the key. A running agent\n" +
			"loads the new certificate within a second.",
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

			printRenewed(cmd, renewed)
			return err
		},
	}

	cmd.Flags().StringVar(&dir, "dir", filepath.Dir(defaultConfigFile), "configuration directory created by init")
	cmd.Flags().StringVar(&ca, "ca", "", "directory containing ca.pem and ca-key.pem (default: the value of --dir)")
	cmd.Flags().StringVar(&join, "join", "", "join code from lvs-agent admit on the first director, which keeps the CA key")
	cmd.Flags().BoolVar(&missing, "missing", false, "only create files that an earlier version did not create; renew nothing")
	cmd.Flags().StringSliceVar(&addresses, "address", nil, "add an IP address to the server certificate, in addition to the listen address; repeatable")

	cmd.MarkFlagsMutuallyExclusive("missing", "address")
	cmd.MarkFlagsMutuallyExclusive("ca", "join")
	cmd.MarkFlagsMutuallyExclusive("missing", "join")
	return cmd
}

func printRenewed(cmd *cobra.Command, renewed []install.Renewed) {
	for _, r := range renewed {
		fmt.Fprintf(cmd.OutOrStdout(), "%s expires on %s\n", r.File, r.Ends.Format(time.DateOnly))
		if r.Note != "" {
			fmt.Fprintln(cmd.ErrOrStderr(), "note:", r.Note)
		}
	}
}
