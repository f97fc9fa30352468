package report

import (
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// serviceView completes the balancer's status of virtual servers. It reads what they share only once.
type serviceView struct {
	*Reporter
	stored, running spec.Desired
	// host has the director's own addresses and its IPVS settings.
	host           spec.Status
	starting       map[string]spec.Warning
	states         func() map[string]spec.InstanceState
	firewall       func() (flows.Director, bool)
	forwardingFrom func(server netip.Addr) system.Forwarding
	// vips caches addressState.
	vips map[netip.Addr]addressState
}

func (r *Reporter) newServiceView(host spec.Status) *serviceView {
	v := &serviceView{
		Reporter: r,
		stored:   r.Store.Desired(),
		running:  r.Running(),
		host:     host,
		starting: r.Verifier.StartupWarnings(time.Now()),
		states:   sync.OnceValue(r.Engine.States),
		vips:     map[netip.Addr]addressState{},
	}
	v.forwardingFrom = r.ForwardingFrom(v.running)
	v.firewall = sync.OnceValues(func() (flows.Director, bool) { return r.FirewallNeeds(v.running) })
	return v
}

// complete adds everything that the balancer does not know about a service.
func (v *serviceView) complete(name string, s spec.VirtualServerStatus) spec.VirtualServerStatus {
	v.addFacts(name, &s)
	warn(&s, v.Checker.Warnings(name)...)

	discovery, warnings := v.Discovery.Status(name)
	s.Discovery = discovery
	warn(&s, warnings...)

	v.addRouteProblem(name, &s)
	v.addRuleProblem(name, &s)
	v.addFirewallProblem(name, &s)
	v.addFTPProblem(name, &s)
	v.addUnanswered(name, &s)
	if !v.bypassed() {
		warn(&s, v.running.LoopWarnings(name, v.host.Addresses)...)
	}

	s.Derived = v.Derived().Services[name]
	s.Path = v.pathOf(name)
	vip := v.addressState(s.Identity.Address)
	s.AddressMissing, s.AddressReleased = !vip.isPresent, vip.isReleased
	return s
}

func warn(s *spec.VirtualServerStatus, warnings ...spec.Warning) {
	if len(warnings) > 0 {
		s.WarningFields = slices.Concat(s.WarningDetails, warnings).Fields()
	}
}

// addFacts adds a service's stage and the results of its health checks.
func (v *serviceView) addFacts(name string, s *spec.VirtualServerStatus) {
	if warning, starting := v.starting[name]; starting {
		warn(s, warning)
	}

	if stage, staged := v.stored.Stages[name]; staged {
		s.StagedUntil = stage.Deadline()
		s.StageAwaitsWrite = stage.AwaitsWrite()
		s.StagedEndpoint = stage.Service.Endpoint()
		s.StagedMethod = stage.Service.ForwardingMethod
		if stage.Service.Address.IsValid() {
			s.StagedAddress = stage.Service.Address.String()
		}
		warn(s, staging.Warning(v.stored, name))
	}

	service := v.running.VirtualServers[name]
	confirmed := sync.OnceValue(func() map[netip.AddrPort]bool { return v.RealServers.Confirmed(name) })
	for server, status := range s.RealServers {
		address, err := netip.ParseAddrPort(server)
		if err != nil {
			continue
		}

		key := spec.ServerKey{VirtualServer: name, Address: address}
		if decided := v.Maintenance.DecidedForAll(key, status.Drain != nil); !decided.IsZero() {
			status.DrainDecided = decided
			s.RealServers[server] = status
		}

		config, isConfigured := v.running.RealServers[name][address]
		if isConfigured && service.Resolve(config).HealthCheck == nil {
			status.Unconfirmed = status.Healthy && !confirmed()[address]
			s.RealServers[server] = status
		}
		if facts, ok := v.Checker.Facts(key); ok {
			status.Check = new(facts)
			status.CheckPhase = facts.Phase
			status.Standby = facts.Standby && !status.Healthy
			status.Inconclusive = facts.Inconclusive && facts.Phase == spec.CheckRunning && status.Healthy
			s.RealServers[server] = status
		}
	}
}

// addressState is what all services on a VIP share.
type addressState struct {
	// isPresent means that the agent manages the VIP, or that something else has put it on this host.
	isPresent, isReleased bool
}

func (v *serviceView) addressState(vip netip.Addr) addressState {
	state, known := v.vips[vip]
	if !known {
		state.isPresent = !vip.IsValid() || v.running.SourceOf(vip) != nil || v.Host.IsLocal(vip)
		state.isReleased = v.ReleasedLately(vip) && !v.Host.Keepalived.MayRun()
		v.vips[vip] = state
	}
	return state
}

// bypassed reports whether a backup's kernel ignores its IPVS table: backup_only is set, and only backups run the backup sync daemon.
func (v *serviceView) bypassed() bool {
	configured := v.stored.IPVSSettings
	syncFollowsRole := configured != nil && configured.ConnectionSync != nil && configured.ConnectionSync.Follow != ""
	return syncFollowsRole && v.host.IPVSSettings.Sysctls["net.ipv4.vs.backup_only"] == 1
}
