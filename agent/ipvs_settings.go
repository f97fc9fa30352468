package agent

import (
	"fmt"
	"log/slog"

	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// settingsOf is where the settings of IPVS are read and written: this machine, or one in memory.
type settingsOf struct {
	ipvs     ipvssettings.IPVS
	machine  ipvssettings.Machine
	identity string
}

// endsConnections reports whether the kernel forgets the connections of a real server with the server.
func (s settingsOf) endsConnections() bool {
	value, err := s.machine.Sysctl("net.ipv4.vs.expire_nodest_conn")
	return err == nil && value != 0
}

// settingsOfMachine returns those of this machine and the network namespace that the agent runs in.
func settingsOfMachine(kernel ipvssettings.IPVS) (settingsOf, error) {
	identity, err := ipvssettings.LocalMachine{}.Identity()
	if err != nil {
		return settingsOf{}, fmt.Errorf("read the boot ID of this host: %w", err)
	}
	return settingsOf{ipvs: kernel, machine: ipvssettings.LocalMachine{}, identity: identity}, nil
}

func newIPVSSettings(
	c config.Config, of settingsOf, s *store.Store, r ipvssettings.Roles, followers func() ipvssettings.Followers,
	publish func(...spec.Event), log *slog.Logger,
) *ipvssettings.Reconciler {
	return ipvssettings.New(ipvssettings.Config{
		IPVS: of.ipvs, Machine: of.machine, Identity: of.identity, Roles: r, Followers: followers,
		Anycast:     func() bool { return len(s.Desired().AnycastAddresses) > 0 },
		Ledger:      store.LedgerOf[ipvssettings.Original](s, ledgerSettings),
		DriftPolicy: drift.Policy(c.DriftPolicy), ResyncInterval: c.ResyncInterval, Publish: publish, Log: log,
	})
}
