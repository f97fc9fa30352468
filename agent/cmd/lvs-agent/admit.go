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
var errCodeEnded = errors.New("nobody has joined within ten minutes, and the code is void: run it again")

func admitCommand() *cobra.Command {
	var dir, ca, address string
	cmd := &cobra.Command{
		Use:   "admit",
		Short: "Let another director join: print the command for it, and wait for it",
		Long: "Let another director join: print the command for it, and wait until it was run there.\n\n" +
			"The code in that command is valid once, and for ten minutes. This command needs the key of the CA, which the\n" +
			"service never has. So it is root's.",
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
				return errors.New("interrupted: the code is void")
			}
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s has its certificate.\n", name)
			return nil
		},
	}
	cmd.Flags().StringVar(&dir, "dir", filepath.Dir(defaultConfigFile), "the folder that init made")
	cmd.Flags().StringVar(&ca, "ca", "", "the folder with ca.pem and ca-key.pem; left out, it is --dir")
	cmd.Flags().StringVar(
		&address,
		"address",
		"",
		fmt.Sprintf("where the new director reaches this command: ADDRESS or ADDRESS:PORT; the default is the agent's address, and port %d", admitPort),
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
