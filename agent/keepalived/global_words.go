package keepalived

import (
	"cmp"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// globals holds a director's global_defs and other settings that belong to no object.
type globals struct {
	remarks
	version int
	strict  bool
	garp    spec.GARP
	// rateSet is set once an interval between announcements has been read.
	rateSet bool
	// defaultInterface is that of instances without one.
	defaultInterface string
	// mails are the email settings, which matter only if an alert is enabled.
	mails []*statement
	user  *statement
	// checksum is the default checksum variant of VRRPv3 adverts over IPv4.
	checksum       spec.ChecksumCompatibility
	settings       spec.IPVSSettings
	sync, timeouts *statement // of the settings
	// follow is the name of an instance, as in the file.
	follow string
	syncID *int
}

func newGlobals() *globals {
	return &globals{version: spec.VRRPv2, checksum: spec.ChecksumRFC5798, garp: spec.DefaultGARP()}
}

func globalWords(all *index) vocabulary[*globals] {
	type word = keyword[*globals]
	mail := func(g *globals, s *statement) {
		s.read = false
		g.mails = append(g.mails, s)
	}
	alert := func(g *globals, s *statement) { g.alert(s) }

	list := []word{
		{name: "vrrp_version", take: number(bounds{low: 2, high: 3}, func(g *globals, n int) { g.version = n })},
		{name: "v3_checksum_as_v2", take: func(g *globals, _ *statement) { g.checksum = spec.ChecksumRFC9568 }},
		{name: "vrrp_strict", take: func(g *globals, s *statement) {
			g.strict = true
			g.idle(s, "%s", strictIs)
		}},
		{name: "default_interface", take: argument(func(g *globals, _ *statement, value string) { g.defaultInterface = value })},
		{name: "lvs_sync_daemon", here: "connection_sync of lvs_ipvs_settings", take: readSync},
		{name: "lvs_timeouts", take: readTimeouts},
		{name: "vrrp_min_garp", take: boolean(readMinimalGARP)},
		{name: "vrrp_garp_interval", take: argument(readGARPInterval)},
		{name: "vrrp_gna_interval", take: argument(readGARPInterval)},
		{name: "smtp_alert", take: alert},
		{name: "smtp_alert_vrrp", take: alert},
		{name: "smtp_alert_checker", take: alert},
		{name: "script_user", take: func(g *globals, s *statement) {
			replace(g, s)
			g.user = s
		}},
		{name: "vrrp_mcast_group4", lost: "adverts go to 224.0.0.18, as the RFC requires: routers that use another group do not receive them"},
		{name: "vrrp_mcast_group6", lost: "adverts go to ff02::12, as the RFC requires: routers that use another group do not receive them"},
		{name: "umask", lost: "run umask in each script that creates files"},
		{name: "set_supplementary_groups", lost: "scripts have only the primary group of their user"},
		{name: "startup_script", lost: "run it from a system service that starts before lvs-agent"},
		{name: "shutdown_script", lost: "run it from a system service that stops after lvs-agent"},
		{name: "notify_fifo", lost: "read events instead: lvs-agent events, or a hook"},
		{name: "notify_fifo_script", lost: "read events instead: lvs-agent events, or a hook"},
		{name: "vrrp_notify_fifo", lost: "read events instead: lvs-agent events, or a hook"},
		{name: "vrrp_notify_fifo_script", lost: "read events instead: lvs-agent events, or a hook"},
		{name: "lvs_notify_fifo", lost: "read events instead: lvs-agent events, or a hook"},
		{name: "lvs_notify_fifo_script", lost: "read events instead: lvs-agent events, or a hook"},
		{name: "lvs_flush_on_stop", also: []string{"lvs_flush_onstop"}, lost: `set on_stop = "release" in agent.hcl`},
		{name: "vrrp_startup_delay", lost: "set startup_hold in agent.hcl: it ends when the services on the addresses have been checked"},
		{name: "vrrp_delay_after_boot", lost: "set startup_hold in agent.hcl: it ends when the services on the addresses have been checked"},
		{name: "vrrp_down_timer_adverts", lost: "a backup waits for three intervals, as the RFC requires"},
		{name: "vmac_prefix", idle: "the agent names the interface"},
		{name: "vmac_addr_prefix", idle: "the agent names the interface"},
		{name: "nftables_ipvs", lost: "write one lvs_virtual_server for all addresses with a firewall mark"},
		{name: "max_auto_priority", idle: byManager},
	}

	list = append(list, garpWords("vrrp_", func(g *globals, change func(*spec.GARP)) { change(&g.garp) })...)
	for _, name := range []string{"router_id", "notification_email", "notification_email_from", "smtp_server", "smtp_connect_timeout", "smtp_helo_name", "no_email_faults", "no_checker_emails"} {
		list = append(list, word{name: name, take: mail})
	}

	list = append(list, idleGlobalWords()...)
	return words(all, "global_defs", list...)
}

// idleGlobalWords returns the keywords of global_defs that need no conversion, grouped by the reason.
func idleGlobalWords() (list []keyword[*globals]) {
	for reason, names := range map[string][]string{
		noEffect:                  {"enable_script_security", "dynamic_interfaces", "vrrp_higher_prio_send_advert", "vrrp_check_unicast_src", "checker_log_all_failures"},
		lowerPriority:             {"vrrp_garp_lower_prio_delay", "vrrp_garp_lower_prio_repeat", "vrrp_lower_prio_no_advert"},
		"every advert is checked": {"vrrp_skip_check_adv_addr"},
		"an agent changes only its own services, and leaves others in the table": {"lvs_flush"},
		"metrics are at /metrics of an agent":                                    {"snmp_socket", "enable_traps", "enable_snmp_vrrp", "enable_snmp_keepalived", "enable_snmp_rfc", "enable_snmp_rfcv2", "enable_snmp_rfcv3", "enable_snmp_checker", "snmp_vs_stats_update_interval", "snmp_rs_stats_update_interval"},
		"lvs-agent status and events provide more detail":                        {"enable_dbus", "dbus_service_name", "dbus_no_interface_name", "log_unknown_vrids", "state_dump_file", "stats_dump_file", "json_dump_file", "json_version", "data_use_instance"},
		byManager: {"min_auto_priority_delay", "vrrp_priority", "vrrp_no_swap", "vrrp_rt_priority", "vrrp_cpu_affinity", "vrrp_rlimit_rttime", "vrrp_rlimit_rtime",
			"checker_priority", "checker_no_swap", "checker_rt_priority", "checker_cpu_affinity", "checker_rlimit_rttime", "checker_rlimit_rtime",
			"bfd_priority", "bfd_no_swap", "bfd_rt_priority", "bfd_cpu_affinity", "bfd_rlimit_rttime", "bfd_rlimit_rtime"},
		notNeeded: {"process_names", "process_name", "vrrp_process_name", "checker_process_name", "lvs_process_name", "bfd_process_name", "use_symlink_paths",
			"startup_script_timeout", "shutdown_script_timeout", "disable_local_igmp", "vrrp_garp_extra_if", "vrrp_vmac_garp_intvl", "vrrp_iptables", "vrrp_ipsets",
			"nftables", "nftables_priority", "nftables_ifindex", "nftables_counters", "nftables_ipvs_priority", "nftables_ipvs_start_fwmark", "vrrp_notify_priority_changes",
			"fifo_write_vrrp_states_on_reload", "vrrp_netlink_cmd_rcv_bufs", "vrrp_netlink_cmd_rcv_bufs_force", "vrrp_netlink_monitor_rcv_bufs", "vrrp_netlink_monitor_rcv_bufs_force",
			"process_monitor_rcv_bufs", "process_monitor_rcv_bufs_force", "lvs_netlink_cmd_rcv_bufs", "lvs_netlink_cmd_rcv_bufs_force", "lvs_netlink_monitor_rcv_bufs",
			"lvs_netlink_monitor_rcv_bufs_force", "rs_init_notifies", "vrrp_rx_bufs_policy", "vrrp_rx_bufs_multiplier", "vrrp_owner_ignore_adverts", "random_seed", "reload_check_config",
			"reload_time_file", "reload_repeat", "reload_file", "include_check", "config_save_dir", "tmp_config_directory", "iproute_usr_dir", "iproute_etc_dir"},
	} {
		for _, name := range names {
			list = append(list, keyword[*globals]{name: name, idle: reason})
		}
	}
	return list
}

// readGARPInterval turns the time between two announcements into a rate.
func readGARPInterval(g *globals, s *statement, value string) {
	d, ok := anyTime.read(g, s, value)
	switch {
	case !ok:
	case d == 0:
		g.note(s, "0 means no limit; an agent sends 1,000 per second")
	default:
		rate := int(min(100_000, max(1, time.Second/d.Std())))
		if !g.rateSet || rate < g.garp.Rate {
			g.garp.Rate = rate
		}
		g.rateSet = true
	}
}

// garpWords are the settings for gratuitous ARP, which global_defs has with a prefix.
func garpWords[T remarkTarget](prefix string, apply func(to T, change func(*spec.GARP))) []keyword[T] {
	rounds := bounds{high: maxUnsigned, limit: 100}
	return []keyword[T]{
		{name: prefix + "garp_master_delay", take: wholeSeconds(bounds{high: maxSeconds, limit: 3600}, func(to T, d spec.Duration) {
			apply(to, func(g *spec.GARP) { g.Delay = d })
		})},
		{name: prefix + "garp_master_repeat", take: number(rounds, func(to T, n int) { apply(to, func(g *spec.GARP) { g.Repeat = max(1, n) }) })},
		{name: prefix + "garp_master_refresh", take: wholeSeconds(bounds{high: maxUnsigned, limit: 86400, resets: true}, func(to T, d spec.Duration) {
			apply(to, func(g *spec.GARP) { g.Refresh = d })
		})},
		{name: prefix + "garp_master_refresh_repeat", take: number(rounds, func(to T, n int) {
			apply(to, func(g *spec.GARP) { g.RefreshRepeat = max(1, n) })
		})},
	}
}

// readMinimalGARP reduces the settings that still have their defaults to a single announcement.
func readMinimalGARP(g *globals, s *statement, on bool) {
	if !on {
		g.idle(s, "it is the default")
		return
	}

	usual := spec.DefaultGARP()
	if g.garp.Repeat == usual.Repeat {
		g.garp.Repeat = 1
	}
	if g.garp.Delay == usual.Delay {
		g.garp.Delay = 0
	}
	if g.garp.RefreshRepeat == usual.RefreshRepeat {
		g.garp.RefreshRepeat = 0
	}
}

// readSync reads lvs_sync_daemon INTERFACE [INSTANCE [ID]] [inst INSTANCE] [id ID] [maxlen N] [port N] [ttl N] [group A].
func readSync(g *globals, s *statement) {
	if g.sync != nil || len(s.words) < 2 {
		g.todo(s, "keepalived ignores it: it has no interface, or is the second one")
		return
	}

	sync := spec.DefaultConnectionSync()
	sync.Interface, g.sync = s.words[1], s
	read := func(text string, low, high int, set func(int)) {
		if n, ok := (bounds{low: low, high: high, strict: true}).read(g, s, text); ok {
			set(n)
		}
	}
	setID := func(n int) { g.syncID = &n }

	for i := 2; i < len(s.words); i++ {
		word, value := s.words[i], s.word(i+1)
		switch word {
		case "inst":
			g.follow = cmp.Or(g.follow, value)
		case "id":
			read(value, 0, 255, setID)
		case "maxlen":
			read(value, 1, 65507, func(n int) { sync.MaxLength = n })
		case "port":
			read(value, 1, 65535, func(n int) { sync.Port = n })
		case "ttl":
			read(value, 1, 255, func(n int) { sync.TTL = n })
		case "group":
			if a, err := netip.ParseAddr(value); err == nil && a.IsMulticast() {
				sync.Group = a
			} else {
				g.todo(s, "keepalived ignores %s %s", word, value)
			}
		default:
			switch i {
			case 2:
				g.follow = word
			case 3:
				read(word, 0, 255, setID)
			default:
				g.todo(s, "keepalived ignores %q", word)
			}
			continue
		}
		i++
	}
	g.settings.ConnectionSync = &sync
}

// maxTimeout is keepalived's limit for the timeouts of IPVS, in seconds.
const maxTimeout = 31 * 86400

// readTimeouts reads lvs_timeouts. A later line changes only the timeouts that it names.
func readTimeouts(g *globals, s *statement) {
	g.timeouts = s
	timeouts := *cmp.Or(g.settings.Timeouts, &spec.IPVSTimeouts{})
	for i := 1; i < len(s.words); i++ {
		word := s.words[i]
		field := map[string]**spec.Duration{"tcp": &timeouts.TCP, "tcpfin": &timeouts.TCPFin, "udp": &timeouts.UDP}[word]
		if field == nil || i+1 == len(s.words) {
			g.todo(s, "keepalived ignores %q", word)
			continue
		}

		i++
		n, ok := bounds{high: maxTimeout, limit: 576 * 3600, strict: true}.read(g, s, s.words[i])
		if ok && *field != nil {
			g.note(s, "it replaces an earlier %s of %s", word, short(**field))
		}
		switch {
		case !ok:
		case n == 0:
			*field = nil
			g.note(s, "%s 0 keeps the kernel's value", word)
		default:
			*field = new(spec.Duration(time.Duration(n) * time.Second))
		}
	}

	g.settings.Timeouts = nil
	if timeouts != (spec.IPVSTimeouts{}) {
		g.settings.Timeouts = &timeouts
	}
}
