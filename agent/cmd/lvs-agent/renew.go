package main

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/install"
)

func renewCommand() *cobra.Command {
	var dir, ca, join string
	var missing bool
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
			var err error
			switch {
			case join != "":
				renewed, err = install.RenewByCode(cmd.Context(), dir, join)
			case missing:
				renewed, err = install.AddMissing(dir, cmp.Or(ca, dir))
			default:
				renewed, err = install.Renew(dir, cmp.Or(ca, dir))
			}
			if err != nil {
				return err
			}
			for _, r := range renewed {
				fmt.Fprintf(cmd.OutOrStdout(), "%s ends on %s\n", r.File, r.Ends.Format(time.DateOnly))
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&dir, "dir", filepath.Dir(defaultConfigFile), "the folder that init made")
	cmd.Flags().StringVar(&ca, "ca", "", "the folder with ca.pem and ca-key.pem; left out, it is --dir")
	cmd.Flags().StringVar(&join, "join", "", "the code that lvs-agent admit prints on the first director: the CA's key stays there")
	cmd.Flags().BoolVar(&missing, "missing", false, "renew nothing, and only make what an earlier version did not make")
	cmd.MarkFlagsMutuallyExclusive("ca", "join")
	cmd.MarkFlagsMutuallyExclusive("missing", "join")
	return cmd
}
