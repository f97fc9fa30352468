package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func replaceKeepalivedCommand() *cobra.Command {
	var r replacement
	cmd := &cobra.Command{
		Use:   "replace-keepalived",
		Short: "Stop and disable this host's keepalived, so that Terraform can configure the agent",
		Long: "Stop and disable this host's keepalived, so that Terraform can configure the agent.\n\n" +
			"keepalived keeps running unless it matches its configuration file, the agent starts, and the successor can serve the\n" +
			"VIPs that this host holds. The IPVS table and keepalived's files stay as they are. Run terraform plan before this\n" +
			"command, and terraform apply after it.\n\n" +
			"It waits up to 2 minutes for hooks that would delay the successor's takeover, and changes nothing if one still runs.\n\n" +
			"A line of a script counts as a difference if it can cost a VIP or a failover. Daemons that scripts have started keep running.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return r.run(cmd) },
	}

	cmd.Flags().StringVar(&r.successor, "successor", "", "ADDRESS or ADDRESS:PORT of the agent that takes over the VIPs of this host")
	cmd.Flags().BoolVar(&r.force, "force", false, "give up the VIPs without checking a successor, such as another keepalived")
	cmd.Flags().BoolVar(&r.acceptsDifferences, "accept-differences", false, "continue although convert --compare reports differences, including those in scripts")
	cmd.MarkFlagsMutuallyExclusive("successor", "force")
	return cmd
}

// replacement stops this host's keepalived.
type replacement struct {
	successor                 string
	force, acceptsDifferences bool
}

func (r replacement) run(cmd *cobra.Command) error {
	if os.Geteuid() != 0 {
		return errors.New("replace-keepalived stops a service: run it as root")
	}
	running, err := migration.Find()
	if err != nil {
		return err
	}

	held, err := r.prepare(cmd, running)
	if err == nil {
		err = spareDaemons(cmd)
	}
	if err != nil {
		return fmt.Errorf("%w\nkeepalived is still running", err)
	}

	// An interrupt must not leave keepalived suspended, or enabled for the next boot.
	ctx := context.WithoutCancel(cmd.Context())
	if len(held) > 0 {
		if err := running.Resign(); err != nil {
			return err
		}
	}

	// Unlike a stop, a kill keeps the IPVS table. The stop after it cancels an automatic restart.
	killErr := systemctl(ctx, "kill", "--signal=KILL", "keepalived")
	if err := systemctl(ctx, "disable", "--now", "keepalived"); err != nil {
		return errors.Join(killErr, err)
	}

	// The kill counts as a failure, which leaves systemd degraded.
	_ = systemctl(ctx, "reset-failed", "keepalived") // a unit that has not failed may be unloaded already

	fmt.Fprintln(cmd.OutOrStdout(), "Stopped and disabled keepalived. This host cannot hold a VIP until you run terraform apply.")
	return nil
}

func spareDaemons(cmd *cobra.Command) error {
	names, err := migration.SpareDaemons(cmd.Context())
	if len(names) > 0 {
		fmt.Fprintf(cmd.OutOrStdout(), "keepalived's scripts have started these programs, which keep running: %s. "+
			"Give each one a systemd unit, so that it starts at boot.\n", spec.Printable(strings.Join(names, ", ")))
	}
	return err
}

// prepare starts the agent, checks that keepalived may stop, and returns the VIPs that it holds.
func (r replacement) prepare(cmd *cobra.Command, running *migration.Keepalived) ([]netip.Addr, error) {
	ctx := cmd.Context()
	if err := systemctl(ctx, "is-active", "keepalived"); err != nil {
		return nil, fmt.Errorf("%w: keepalived does not run as keepalived.service, so migrate manually", err)
	}
	expected, err := running.Expect()
	if err != nil {
		return nil, err
	}

	state, unseen := readHostState(ctx, expected)
	state.Successor = r.successorInstances(ctx)
	c := comparison{expected.Compare(state), unseen}
	printComparison(cmd.OutOrStdout(), c)
	if mayDiffer := c.Differ() || len(unseen) > 0; mayDiffer && !r.acceptsDifferences {
		return nil, errors.New("the agent may not behave like keepalived: resolve the lines above, or pass --accept-differences")
	}

	if err := r.awaitSuccessorHooks(cmd, expected); err != nil {
		return nil, err
	}
	if err := systemctl(ctx, "enable", "--now", "lvs-agent"); err != nil {
		return nil, fmt.Errorf("%w: run lvs-agent validate", err)
	}

	// The VIPs may have moved in the meantime.
	held, err := heldVIPs(expected)
	if err != nil {
		return nil, err
	}
	return held, r.checkResignation(cmd, expected, held, migration.ReadyTimeout)
}

// awaitSuccessorHooks runs before the agent starts, so that a hook that takes too long leaves this host unchanged. Other
// obstacles are left to the final check, because the agent's start may remove them.
func (r replacement) awaitSuccessorHooks(cmd *cobra.Command, expected *keepalived.Expected) error {
	held, err := heldVIPs(expected)
	if err != nil {
		return err
	}

	obstacle := r.checkResignation(cmd, expected, held, migration.HookTimeout)
	if _, busy := errors.AsType[*migration.BusyHookError](obstacle); busy {
		return obstacle
	}
	return cmd.Context().Err()
}

// heldVIPs returns the VIPs that keepalived holds on this host.
func heldVIPs(expected *keepalived.Expected) ([]netip.Addr, error) {
	facts, err := link.Facts()
	if err != nil {
		return nil, err
	}
	addresses := map[string][]netip.Prefix{}
	for name, one := range facts.Interfaces {
		addresses[name] = one.Addresses
	}

	return migration.Held(expected.Desired(), addresses), nil
}

// checkResignation reports why clients could lose traffic if keepalived gave up the VIPs that it holds.
func (r replacement) checkResignation(cmd *cobra.Command, expected *keepalived.Expected, held []netip.Addr, hookTimeout time.Duration) error {
	switch {
	case len(held) == 0:
		return nil
	case expected.HasStaticNetwork():
		return errors.New("keepalived would remove its static addresses, routes and rules with the VIPs: " +
			"lower its priority until the VIPs have left, and try again")
	case r.force:
		return nil
	case r.successor == "":
		return fmt.Errorf("this host holds %s: migrate the backup first, and pass its address as --successor", held[0])
	}

	api, err := r.openSuccessor()
	if err != nil {
		return err
	}
	defer api.Close()

	takeover := migration.Takeover{Successor: api, Managed: expected.Desired(), Held: held, Progress: cmd.OutOrStdout()}
	return takeover.AwaitReady(cmd.Context(), hookTimeout)
}

// successorInstances returns nil if there is no successor, or if it cannot be read, which checkResignation reports.
func (r replacement) successorInstances(ctx context.Context) map[string]spec.VRRPInstance {
	if r.successor == "" {
		return nil
	}
	api, err := r.openSuccessor()
	if err != nil {
		return nil
	}
	defer api.Close()

	snapshot, err := api.Snapshot(ctx)
	if err != nil {
		return nil
	}
	return spec.Specs(snapshot.VRRPInstances)
}

func (r replacement) openSuccessor() (*client.Client, error) {
	address, err := parseAddress(r.successor, apiPort)
	if err != nil {
		return nil, fmt.Errorf("--successor: %q is not an IP address with an optional port", r.successor)
	}
	c, err := config.Load(defaultConfigFile)
	if err != nil {
		return nil, err
	}
	return peers.NewReadClient(&c, r.successor, "https://"+address.String())
}
