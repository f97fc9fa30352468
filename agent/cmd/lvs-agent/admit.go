package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/install"
)

const (
	// admitPort is where a new director reaches lvs-agent admit. It is fixed, because firewalls have to let it in.
	admitPort = 8444
	// admitTimeout is how long a code is valid.
	admitTimeout = 10 * time.Minute
)

// errCodeEnded is the end of a code that nobody has used.
var errCodeEnded = errors.New("no director joined within ten minutes, and the join code has expired: run lvs-agent admit again")

func admitCommand() *cobra.Command {
	var dir, ca, address string
	cmd := &cobra.Command{
		Use:   "admit",
		Short: "Issue a join code and wait for a new director to join",
		Long: "Print a join command for a new director, and wait until that director has run it.\n\n" +
			"The join code is valid for one use within ten minutes. Run this command as root: it needs the CA key, which the\n" +
			"service cannot read.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			hideKeysIn(cmd, dir)
			c, err := config.Load(filepath.Join(dir, install.ConfigFile))
			if err != nil {
				return err
			}
			if address == "" {
				address = reachable(c)
			}
			at, err := parseAddress("--address", address, admitPort)
			if err != nil {
				return err
			}
			invitation, err := install.Invite(dir, cmp.Or(ca, dir), c.Name, at)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "On the new director, as root, within ten minutes:\n\n    lvs-agent init --join '%s'\n\n",
				invitation.Code())
			ctx, cancel := context.WithTimeoutCause(cmd.Context(), admitTimeout, errCodeEnded)
			defer cancel()
			name, err := invitation.Wait(ctx)
			if errors.Is(err, context.Canceled) {
				return errors.New("interrupted: the join code is no longer valid")
			}
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Issued a certificate to %s.\n", name)
			return nil
		},
	}
	cmd.Flags().StringVar(&dir, "dir", filepath.Dir(defaultConfigFile), "configuration directory created by init")
	cmd.Flags().StringVar(&ca, "ca", "", "directory containing ca.pem and ca-key.pem (default: the value of --dir)")
	cmd.Flags().StringVar(
		&address,
		"address",
		"",
		fmt.Sprintf("ADDRESS or ADDRESS:PORT that the new director connects to (default: the agent's address, port %d)", admitPort),
	)
	return cmd
}

// reachable returns the agent's address, or "" if only this machine reaches it there.
func reachable(c config.Config) string {
	listen, err := netip.ParseAddrPort(c.Listen)
	if err != nil || listen.Addr().IsLoopback() || listen.Addr().IsUnspecified() {
		return ""
	}
	return listen.Addr().String()
}
