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

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/install"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// admitPort is where a new director reaches lvs-agent admit. It is fixed, because firewalls must allow it.
	admitPort = 8444
	// admitTimeout is how long a code is valid.
	admitTimeout = 10 * time.Minute
	// joinCheckTimeout is how long the agent of a director that has joined may take to start.
	joinCheckTimeout = time.Minute
)

// errCodeExpired is returned when a join code expires unused.
var errCodeExpired = errors.New("no director joined within ten minutes, and the join code has expired: run lvs-agent admit again")

func admitCommand() *cobra.Command {
	var a admission
	cmd := &cobra.Command{
		Use:   "admit",
		Short: "Issue a join code and wait for a new director to join",
		Long: "Print a join command for a new director, and wait until that director has run it.\n\n" +
			"The join code is valid for one use within ten minutes. Run this command as root: it needs the CA key, which the\n" +
			"service cannot read.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := a.run(cmd)
			return err
		},
	}

	cmd.Flags().StringVar(&a.dir, "dir", filepath.Dir(defaultConfigFile), "configuration directory created by init")
	cmd.Flags().StringVar(&a.ca, "ca", "", "directory containing ca.pem and ca-key.pem (default: the value of --dir)")
	cmd.Flags().StringVar(
		&a.address,
		"address",
		"",
		fmt.Sprintf("ADDRESS or ADDRESS:PORT that the new director connects to (default: the agent's address, port %d)", admitPort),
	)
	return cmd
}

// admission lets one director join.
type admission struct {
	dir, ca, address string
	// migrates means that the directors replace keepalived.
	migrates bool
}

// joinCommand returns the command for the new director, without --join. That host is probably set up like this one, and
// --start fails without the systemd service.
func (a admission) joinCommand() string {
	command := "lvs-agent init"
	if canStartService(a.dir) == nil {
		command += " --start"
	}
	if a.migrates {
		command += " --keepalived"
	}
	return command
}

func (a admission) run(cmd *cobra.Command) (guest install.Director, err error) {
	hideKeysIn(cmd, a.dir)

	c, err := config.Load(filepath.Join(a.dir, install.ConfigFile))
	if err != nil {
		return guest, err
	}
	at, err := parseAddress(cmp.Or(a.address, reachable(c)), admitPort)
	if err != nil {
		return guest, err
	}

	invitation, err := install.Invite(a.dir, cmp.Or(a.ca, a.dir), c.Name, at)
	if err != nil {
		return guest, err
	}
	fmt.Fprintf(cmd.OutOrStdout(), "On the new director, as root, within ten minutes:\n\n    %s --join '%s'\n\n", a.joinCommand(), invitation.Code())

	ctx, cancel := context.WithTimeoutCause(cmd.Context(), admitTimeout, errCodeExpired)
	defer cancel()
	name, err := invitation.Wait(ctx)
	if errors.Is(err, context.Canceled) {
		return guest, errors.New("interrupted: the join code is no longer valid")
	}
	if err != nil {
		return guest, err
	}

	fmt.Fprintf(cmd.OutOrStdout(), "Issued a certificate to %s.\n", spec.Printable(name))
	return invitation.Guest(), nil
}

// checkJoin waits until a new director accepts the credentials of the director in dir.
func checkJoin(ctx context.Context, dir string, guest install.Director) error {
	c, err := config.Load(filepath.Join(dir, install.ConfigFile))
	if err != nil {
		return err
	}

	api, err := peers.NewReadClient(&c, guest.Name, "https://"+guest.Address.String())
	if err != nil {
		return err
	}
	defer api.Close()

	ctx, cancel := context.WithTimeout(ctx, joinCheckTimeout)
	defer cancel()
	if _, err := api.Await(ctx, func(client.Phase) {}); err != nil {
		return fmt.Errorf("%w\n%s has its certificate and need not join again. Start its agent, and allow TCP port %d in its firewall",
			err, guest.Name, guest.Address.Port())
	}
	return nil
}

// reachable returns the agent's address, or "" if it is reachable only from this host.
func reachable(c config.Config) string {
	listen, err := netip.ParseAddrPort(c.Listen)
	if err != nil || listen.Addr().IsLoopback() || listen.Addr().IsUnspecified() {
		return ""
	}
	return listen.Addr().String()
}
