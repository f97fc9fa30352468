package edit

import (
	"regexp"
	"slices"
)

// focus narrows a sequence of overlaps to what one group of safeguards reacts to. Uniform draws would rarely combine the
// three or four conditions that their faults need.
type focus struct {
	topologies []Topology
	// modes are edits that change how a cluster reacts to faults. The sequence starts with some of them.
	modes []string
	// editShare is the percentage of steps with an edit. edits matches "FAMILY/NAME".
	editShare int
	edits     string
	// Each step has one of spanning around its apply, and some of faults at any time.
	spanning, faults []FaultKind
}

const (
	modeFollow   = "virtual_server.follow=lvs_vrrp_instance.web.name"
	modeNAT      = "virtual_server.forwarding_method=nat"
	modeHMAC     = "vrrp_instance.auth_hmac.keys.secret_wo=the-first-key-of-at-least-32-bytes"
	modePlaced   = "virtual_server.directors=d1"
	modePassword = "virtual_server.health_check.http.basic_auth.username=monitor"
)

var (
	generalModes = []string{
		modeFollow, modeNAT, modeHMAC, "vrrp_instance.preempt=false", "vrrp_instance.unicast=true", "vrrp_instance.virtual_mac=true",
		"track-script", "vrrp_instance.track_virtual_servers.weight=0", "virtual_server.on_failure=quiesce", "add-service",
		"ipvs_settings.sysctls.conn_reuse_mode=2", "virtual_server.clients.allow=192.0.2.1/32",
	}
	// The details of probes and hooks do not interact with faults.
	anything = focus{
		topologies: Topologies, modes: generalModes, editShare: 50, faults: allFaults(),
		edits: `^(service|clients|servers|settings|script|VRRP|election|tracker|anycast|BGP|migration|resources)/`,
	}
	absences = []FaultKind{Shutdown, Crash, APIDown}
)

var focuses = []focus{
	anything, anything, partialFailures, plannedMoves,
	{ // missed applies
		topologies: []Topology{Pair, MasterMaster, Trio, Anycast}, editShare: 100, edits: `^(servers|migration|resources|election)/`,
		spanning: absences, faults: []FaultKind{Crash, APIDown, ServerDies, DiskFull, Failover},
	},
	{ // trackers, also on a director that misses an apply
		topologies: []Topology{Proxy}, editShare: 100, edits: `^(VRRP|resources)/`,
		spanning: append([]FaultKind{ProxySick}, absences...), faults: []FaultKind{ProxyDies, ProxySick},
	},
	{ // a proxy whose failure only a yield can end
		topologies: []Topology{Proxy}, editShare: 100, edits: `^(VRRP|resources)/`,
		modes:    []string{"vrrp_instance.yield_on=service,small-weight", "vrrp_instance.yield_on=service,no-preempt"},
		spanning: []FaultKind{ProxyDies}, faults: []FaultKind{ProxyDies, ProxySick, Crash, Shutdown, Failover},
	},
	{ // stages and plan notes
		topologies: []Topology{Single, Pair}, editShare: 100, edits: `^migration/`,
		faults: []FaultKind{ReaderPlans, TeamRequests, TeamApplies, DeleteServer, Drain, ServersLate},
	},
	{ // changes of the VIP
		topologies: []Topology{Single, Pair}, editShare: 100, edits: `/(new-vip|vip-|vrrp_instance.virtual_addresses)`,
		faults: []FaultKind{ReaderPlans, TeamRequests, DeleteServer},
	},
	{ // removals and moves
		topologies: []Topology{Pair}, editShare: 100, edits: `^resources/|/(add|remove)-server`, faults: allFaults(),
	},
	{ // takeovers by an impaired director
		topologies: []Topology{Pair, MasterMaster}, modes: []string{modeFollow, modeNAT, "track-script"},
		spanning: []FaultKind{DiskStall, DiskFull, APIDown}, faults: []FaultKind{Shutdown, Crash, Unplug, Failover},
	},
	{ // discovery
		topologies: []Topology{Single, Pair, Pair, Anycast}, modes: []string{"into-discovery"}, editShare: 50, edits: `^(discovery|migration)/`,
		spanning: []FaultKind{DNSDown, DNSEmpty, DNSPartial, DNSWrong, DNSMoves},
		faults:   []FaultKind{DNSDown, DNSMoves, Shutdown, Crash, Failover, Drain, ServerDies, DiskFull},
	},
	{ // operators and tenants
		topologies: []Topology{Pair, Pair, Anycast}, modes: []string{modeHMAC, modePlaced, modePassword, modeFollow},
		faults: []FaultKind{Failover, WrongKey, OldProvider, ReaderGuesses, TeamApplies, TeamRequests},
	},
}

// allFaults omits AdminPlans, which is drawn together with a pipeline.
func allFaults() (kinds []FaultKind) {
	for _, f := range faultTypes {
		if f.kind != AdminPlans {
			kinds = append(kinds, f.kind)
		}
	}
	return slices.Clip(kinds)
}

// families returns the names of the focus's edits by family.
func (f focus) families() map[string][]string {
	families, pattern := map[string][]string{}, regexp.MustCompile(f.edits)
	for _, e := range catalog {
		if pattern.MatchString(e.family + "/" + e.name) {
			families[e.family] = append(families[e.family], e.name)
		}
	}
	return families
}
