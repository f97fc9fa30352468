package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
)

// Leftovers is what a killed agent has left in the kernel, according to the ledgers in its state directory.
//
// If another program has replaced the agent, Leftovers has only the objects with the agent's mark or name. IPVS services and
// settings have neither. If that program is an agent too, Leftovers is empty.
type Leftovers struct {
	config config.Config
	store  *store.Store
	links  *link.Kernel
	table  *ipvs.Kernel
	log    *slog.Logger

	replacement replacement
}

// OpenLeftovers opens the state directory. It fails while an agent is using it.
func OpenLeftovers(c config.Config, log *slog.Logger) (*Leftovers, error) {
	return openLeftovers(c, log, false)
}

// ForceOpenLeftovers is OpenLeftovers for a host whose other programs are known not to use the agent's objects.
func ForceOpenLeftovers(c config.Config, log *slog.Logger) (*Leftovers, error) {
	return openLeftovers(c, log, true)
}

func openLeftovers(c config.Config, log *slog.Logger, force bool) (*Leftovers, error) {
	if c.Dataplane == config.DataplaneMemory {
		return nil, errors.New(`dataplane is "memory": the agent leaves nothing to release`)
	}

	s, err := store.Open(statePath(c))
	if err != nil {
		return nil, err
	}

	ledgers := host.LinkLedgers(s)
	other, err := findReplacement(ledgers.Addresses)
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	if force {
		other = other.overruled()
	}

	links, err := link.NewKernel(other.restrict(ledgers))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the host's network interfaces: %w", err), s.Close())
	}

	return &Leftovers{config: c, store: s, links: links, table: ipvs.NewKernel(ipvs.KernelConfig{}), log: log, replacement: other}, nil
}

// ReasonToKeep returns the evidence that another program has replaced the agent, or "".
func (l *Leftovers) ReasonToKeep() string { return l.replacement.reason }

// Close closes what OpenLeftovers opened.
func (l *Leftovers) Close() error {
	return errors.Join(l.links.Close(), l.table.Close(), l.store.Close())
}

// Addresses returns the virtual addresses that ReleaseAddresses would remove.
func (l *Leftovers) Addresses() ([]link.ClaimedAddress, error) {
	if l.replacement.isAgent {
		return nil, nil
	}
	return l.links.Present()
}

// Services returns our services in the kernel's IPVS table.
func (l *Leftovers) Services(ctx context.Context) ([]ipvs.ServiceKey, error) {
	if l.replacement.found() {
		return nil, nil
	}

	ours, err := store.LedgerOf[ipvs.ServiceKey](l.store, ledgerServices).Entries()
	if err != nil || len(ours) == 0 {
		return nil, err
	}

	table, _, err := l.table.ReadServices(ctx, ours...)
	if errors.Is(err, ipvs.ErrUnavailable) {
		return nil, nil
	}
	return slices.SortedFunc(maps.Keys(table), ipvs.ServiceKey.Compare), err
}

// Settings returns the original values of the IPVS settings that the agent has changed since boot.
func (l *Leftovers) Settings() ([]ipvssettings.Original, error) {
	if l.replacement.found() {
		return nil, nil
	}

	identity, err := ipvssettings.LocalMachine{}.Identity()
	if err != nil {
		return nil, err
	}

	all, err := store.LedgerOf[ipvssettings.Original](l.store, ledgerSettings).Entries()
	return slices.DeleteFunc(all, func(o ipvssettings.Original) bool { return o.Machine != identity }), err
}

// ReleaseAddresses removes virtual addresses, virtual routes and rules, and interfaces with virtual MACs. The host's own
// addresses stay.
func (l *Leftovers) ReleaseAddresses() error {
	if l.replacement.isAgent {
		return nil
	}

	// The other program may have found a route in place, or use the same protocol number, which is not reserved.
	var errRouting error
	if !l.replacement.found() {
		errRouting = errors.Join(l.links.RetainRules(nil), l.links.RetainRoutes(nil))
	}

	errLinks := errors.Join(l.links.RetainLinks(nil), l.links.Retain(nil), l.links.DropPacketsTo(nil, nil))
	_, errAnnounced := l.links.SetAnnounced(nil)
	_, errLocal := l.links.SetLocal(nil)
	return errors.Join(
		errRouting, errLinks, errAnnounced, errLocal, neighbor.NewKernel(l.links).UseOwnSource(nil), detour.NewKernel().Sweep(),
	)
}

// ReleaseSettings restores the original IPVS settings, and stops the sync daemons if they are ours.
func (l *Leftovers) ReleaseSettings(ctx context.Context) error {
	if l.replacement.found() {
		return nil
	}

	settings, err := host.KernelSettings(l.table)
	if err != nil {
		return err
	}
	stopped := &system.System{Process: system.Process{Config: l.config, Log: l.log}, State: system.State{Store: l.store}}
	return ipvssettings.New(settingsConfig(stopped, settings)).Release(ctx)
}

// ReleaseServices removes our services from the kernel's IPVS table, and their nftables rules. Foreign ones stay.
func (l *Leftovers) ReleaseServices(ctx context.Context) error {
	if l.replacement.found() {
		return nil
	}

	checks := check.New(check.Standalone(check.AlwaysHealthy{}))
	b := balance.New(balance.Standalone(l.table, checks, store.LedgerOf[ipvs.ServiceKey](l.store, ledgerServices), l.log))
	rules := ruleset.New(ruleset.Standalone(l.log))
	defer rules.Close()

	return errors.Join(b.Release(ctx), rules.Release())
}
