package keepalived

import (
	"cmp"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// instance is a vrrp_instance of one director.
type instance struct {
	remarks
	uses
	spec.VRRPInstance
	name string // as in the file
	at   *statement

	// These settings are resolved after the whole file has been parsed.
	state                   string
	noPreempt, preemptDelay *statement
	password                *statement // authentication's
	sync                    *statement // lvs_sync_daemon_interface
	authType                string
	authAt                  *statement
	addresses               []address
	routes                  []route
	rules                   []rule
	keys                    map[string]*statement // of auth_hmac, by ID
	scripts, processes      []tracked
	interfaces, files       []tracked
	// definedScripts is how many scripts are defined above the block. keepalived finds no others.
	definedScripts int
	group          *syncGroup
	// family is set by the first statement that implies one. keepalived ignores later ones of the other family.
	family spec.Family
	// owner is set if the priority is 255 in keepalived.
	owner bool
	// accept is the last accept or no_accept.
	accept *statement
	// needsPeers is a unicast_fault_no_peer.
	needsPeers *statement
	// strict is the instance's own setting. nil inherits the global one.
	strict  *bool
	peers   []netip.Addr
	peerAt  *statement
	unicast []*statement // statements that have no effect without peers
	groups  []*statement // sync groups whose trackers and hooks moved to this instance
	// garpChanges are applied to the global settings.
	garpChanges []func(*spec.GARP)
	// misread is a line that lacks a required address.
	misread *statement
}

// address is a virtual address on an interface, "" for the instance's.
type address struct {
	netip.Prefix
	on       string
	label    string
	excluded bool
	noTrack  bool
	at       *statement
}

const (
	noEffect    = "an agent always does that"
	notNeeded   = "it is not needed here"
	byManager   = "the service manager decides that for an agent"
	changesLate = "it concerns priority changes, which hooks are not notified of"
)

func instanceWords(all *index) vocabulary[*instance] {
	type word = keyword[*instance]
	auth := words(all, "authentication",
		word{name: "auth_type", take: value(readAuthType)},
		word{name: "auth_pass", take: argument(func(v *instance, s *statement, _ string) { v.password = s })},
	)
	garp := garpWords("", func(v *instance, change func(*spec.GARP)) { v.garpChanges = append(v.garpChanges, change) })

	return words(all, "vrrp_instance", append(garp,
		word{name: "state", take: value(readState)},
		word{name: "interface", take: argument(func(v *instance, _ *statement, value string) { v.Interface = value })},
		word{name: "virtual_router_id", take: number(bounds{low: 1, high: 255, strict: true}, func(v *instance, n int) { v.VirtualRouterID = n })},
		word{name: "priority", take: number(bounds{low: 1, high: 255, strict: true, resets: true, fallback: spec.DefaultPriority}, func(v *instance, n int) {
			v.Priority = n
		})},
		word{name: "advert_int", take: seconds(span{10 * time.Millisecond, 255 * time.Second}, func(v *instance, d spec.Duration) {
			v.AdvertisementInterval = d
		})},
		word{name: "version", take: value(readVersion)},
		word{name: "authentication", take: func(v *instance, s *statement) { auth.read(all, v, s.body) }},
		hmacWord(all),
		word{name: "virtual_ipaddress", take: func(v *instance, s *statement) { readAddresses(v, s, false) }},
		word{name: "virtual_ipaddress_excluded", take: func(v *instance, s *statement) { readAddresses(v, s, true) }},
		word{name: "no_virtual_ipaddress", idle: notNeeded},
		word{name: "virtual_routes", take: readRoutes},
		word{name: "virtual_rules", take: readRules},
		word{name: "unicast_peer", take: readPeers},
		word{name: "unicast_src_ip", take: argument(readSource)},
		word{name: "unicast_ttl", take: func(v *instance, s *statement) {
			number(bounds{high: 255, strict: true}, func(v *instance, n int) { v.UnicastTTL = n })(v, s)
			v.unicast = append(v.unicast, s)
		}},
		word{name: "check_unicast_src", idle: noEffect},
		word{name: "unicast_fault_no_peer", take: func(v *instance, s *statement) {
			v.needsPeers = s
			v.idle(s, "an agent rejects unicast without peers")
		}},
		word{name: "old_unicast_checksum", idle: "agents accept both checksums"},
		word{name: "v3_checksum_as_v2", take: boolean(readChecksum)},
		word{name: "nopreempt", take: func(v *instance, s *statement) { v.noPreempt = s }},
		word{name: "preempt", take: func(v *instance, s *statement) {
			v.noPreempt = nil
			v.idle(s, "it is the default")
		}},
		word{name: "preempt_delay", take: argument(readPreemptDelay)},
		word{name: "track_interface", take: func(v *instance, s *statement) { v.interfaces = append(v.interfaces, readTracked(v, s)...) }},
		word{name: "track_script", take: func(v *instance, s *statement) { v.scripts = append(v.scripts, readTracked(v, s)...) }},
		word{name: "track_process", take: func(v *instance, s *statement) { v.processes = append(v.processes, readTracked(v, s)...) }},
		word{name: "track_file", take: func(v *instance, s *statement) { v.files = append(v.files, readTracked(v, s)...) }},
		word{name: "track_bfd", lost: "track a check script that queries the BFD daemon"},
		word{name: "notify", take: hookWord("all", spec.HookKeepalived)},
		word{name: "notify_master", take: hookWord("active", spec.HookEvent, spec.InstanceActive)},
		word{name: "notify_backup", take: hookWord("backup", spec.HookEvent, spec.InstanceBackup)},
		word{name: "notify_fault", take: hookWord("fault", spec.HookEvent, spec.InstanceFault)},
		word{name: "notify_stop", take: hookWord("stop", spec.HookEvent, spec.InstanceInitialize)},
		word{name: "notify_deleted", lost: "no hook is notified when an instance is deleted"},
		word{name: "notify_master_rx_lower_pri", lost: changesLate},
		word{name: "notify_priority_changes", idle: changesLate},
		word{name: "smtp_alert", take: func(v *instance, s *statement) {
			v.alert(s)
		}},
		word{name: "use_vmac", take: readVirtualMAC},
		word{name: "vmac_xmit_base", lost: "adverts come from the virtual MAC, as RFC 9568 requires"},
		word{name: "use_vmac_addr", lost: "only the addresses of the instance's own interface have the virtual MAC"},
		word{name: "use_ipvlan", lost: "an ipvlan has its parent's MAC: the addresses are on the interface itself"},
		word{name: "accept", take: func(v *instance, s *statement) {
			v.AcceptMode, v.accept = new(true), s
			v.idle(s, "it is the default")
		}},
		word{name: "no_accept", take: func(v *instance, s *statement) { v.AcceptMode, v.accept = new(false), s }},
		word{name: "strict_mode", take: boolean(func(v *instance, s *statement, on bool) {
			v.strict = &on
			v.idle(s, "%s", strictIs)
		})},
		word{name: "skip_check_adv_addr", idle: "every advert is checked"},
		word{name: "mcast_src_ip", take: argument(readSource)},
		word{name: "mcast_dst_ip", lost: "adverts go to the group that the RFC specifies: routers that use another group do not receive them"},
		word{name: "track_src_ip", idle: noEffect},
		word{name: "vrf", lost: "name an interface of the VRF"},
		word{name: "native_ipv6", take: readNativeIPv6},
		word{name: "dont_track_primary", take: func(v *instance, _ *statement) { v.TrackPrimaryInterface = new(false) }},
		word{name: "linkbeat_use_polling", idle: "the kernel reports the carrier"},
		word{name: "promote_secondaries", idle: "an agent never removes an interface's primary address"},
		word{name: "debug", idle: `log { level = "debug" } in agent.hcl does that`},
		word{name: "lvs_sync_daemon_interface", here: "connection_sync of lvs_ipvs_settings", take: argument(func(v *instance, s *statement, _ string) {
			v.sync = s
		})},
		word{name: "garp_lower_prio_delay", idle: lowerPriority},
		word{name: "garp_lower_prio_repeat", idle: lowerPriority},
		word{name: "garp_extra_if", also: []string{"vmac_garp_intvl"}, idle: "each address is announced on its own interface"},
		word{name: "lower_prio_no_advert", idle: "an agent responds to a lower-priority advert, as RFC 9568 requires"},
		word{name: "higher_prio_send_advert", idle: noEffect},
		word{name: "down_timer_adverts", lost: "a backup waits for three intervals, as the RFC requires"},
		word{name: "timer_expired_backup", also: []string{"thread_timer_expired"}, idle: noEffect},
		word{name: "owner_ignore_adverts", idle: notNeeded},
		word{name: "kernel_rx_buf_size", idle: notNeeded},
	)...)
}

const (
	lowerPriority = "an agent always responds to a lower-priority advert and announces the addresses"
	strictIs      = "agents always follow the RFC"
)

func newInstance(d *director, s *statement) *instance {
	v := &instance{VRRPInstance: spec.DefaultVRRPInstance(), name: s.word(1), at: s, definedScripts: len(d.scripts)}
	v.Priority, v.Version, v.ChecksumCompatibility = 0, 0, "" // unset until the global defaults are known
	return v
}

func readState(v *instance, s *statement, value string) {
	if v.state == "MASTER" && value == "BACKUP" {
		v.note(s, "keepalived ignores it after state MASTER")
		return
	}

	replace(v, s)
	v.state = value
	switch value {
	case "MASTER", "BACKUP":
		v.idle(s, "only the priority decides which director is active")
	default:
		v.state = "BACKUP"
		v.note(s, "it is not a valid state, and keepalived treats it as BACKUP; only the priority decides which director is active")
	}
}

func readVirtualMAC(v *instance, s *statement) {
	v.VirtualMAC = true
	v.note(s, "an address adds no route to its network: that comes from the interface's own address, or from virtual_routes")

	for _, word := range s.words[1:] {
		if strings.Contains(word, ":") {
			v.differ(s, "the MAC address %s is not supported: an agent uses the standard virtual MAC; update whatever depends on it", word)
		} else {
			v.note(s, "the agent names the interface")
		}
	}
}

func readSource(v *instance, s *statement, value string) {
	v.UnicastSource = netip.Addr{} // an invalid address also clears an earlier one
	if a, ok := hostOf(v, s, value); ok && v.admits(s, a) {
		v.UnicastSource = a
		v.unicast = append(v.unicast, s)
	}
}

// hostOf parses a host address. keepalived ignores a trailing prefix length.
func hostOf(to remarkTarget, s *statement, text string) (netip.Addr, bool) {
	text, _, more := strings.Cut(text, "/")
	a, err := netip.ParseAddr(text)
	switch {
	case err != nil:
		to.list().todo(s, "keepalived ignores it: it is not an IP address")
	case more:
		to.list().note(s, "a host's address has no prefix length")
	}
	return a.Unmap(), err == nil
}

func readPeers(v *instance, s *statement) {
	v.peerAt = s
	for _, one := range s.body {
		a, ok := hostOf(v, one, one.words[0])
		if !ok || !v.admits(one, a) {
			continue
		}

		least := readPeerTTL(v, one)
		if len(v.peers) > 0 && least != v.UnicastMinimumTTL {
			least = min(least, v.UnicastMinimumTTL)
			v.differ(one, "the peers differ in min_ttl: the lowest applies to all")
		}
		v.peers = append(v.peers, a)
		v.UnicastMinimumTTL = least
	}
}

// readPeerTTL returns the lowest TTL that adverts of a peer may arrive with. By default keepalived accepts any, so
// peers may be behind routers.
func readPeerTTL(v *instance, s *statement) int {
	least := 1
	for i := 1; i < len(s.words); i += 2 {
		n, ok := bounds{high: 255, strict: true}.read(v, s, s.word(i+1))
		switch option := s.words[i]; {
		case !ok:
		case option == "min_ttl":
			least = max(1, n)
		case option == "max_ttl" && n == 255:
			v.note(s, "max_ttl 255 is no limit")
		case option == "max_ttl":
			v.differ(s, "max_ttl is not supported: an agent also accepts adverts with a higher TTL")
		default:
			v.todo(s, "keepalived ignores %q and what follows it", option)
			return least
		}
	}
	return least
}

// admits reports whether an address is of the instance's family. The first address sets the family.
func (v *instance) admits(s *statement, a netip.Addr) bool {
	v.family = cmp.Or(v.family, spec.FamilyOf(a))
	if v.family != spec.FamilyOf(a) {
		v.todo(s, "omitted, as in keepalived: the instance is %s; create a separate instance for it", v.family)
		return false
	}
	return true
}

func readNativeIPv6(v *instance, s *statement) {
	if v.family == spec.IPv4 {
		v.note(s, "keepalived ignores it after an IPv4 address")
		return
	}
	v.family, v.Version = spec.IPv6, spec.VRRPv3
	v.idle(s, "the addresses determine the family")
}

func readVersion(v *instance, s *statement, value string) {
	n, ok := bounds{low: 2, high: 3}.read(v, s, value)
	conflictsWithFamily := n == spec.VRRPv2 && v.family == spec.IPv6

	switch {
	case !ok:
	case v.Version == n:
		v.note(s, "the version is already %d", n)
	case v.Version != 0 || conflictsWithFamily:
		v.note(s, "keepalived ignores it: an earlier line determines the version")
	default:
		v.Version = n
	}
}

func readAuthType(v *instance, s *statement, value string) {
	if value != "PASS" && value != "AH" {
		v.todo(s, "keepalived ignores it: the type must be PASS or AH")
		return
	}
	replace(v, s)
	v.authType, v.authAt = value, s
}

func readChecksum(v *instance, s *statement, on bool) {
	v.note(s, "agents accept both checksums, and send the one that keepalived expects")
	v.ChecksumCompatibility = spec.ChecksumRFC5798
	if on {
		v.ChecksumCompatibility = spec.ChecksumRFC9568
	}
}

func readPreemptDelay(v *instance, s *statement, value string) {
	v.PreemptDelay, _ = span{0, 1000 * time.Second}.read(v, s, value) // an invalid value clears an earlier one
	v.preemptDelay = s
}
