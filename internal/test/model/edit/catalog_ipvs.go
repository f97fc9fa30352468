package edit

func serviceEdits(all scope) {
	s := all.in(service, family("service"))
	forwardingEdits(s)
	hookEdits(s, "down")
	timeoutEdits(s.in("timeouts"))
	s.right(`name=local.service`, does(toggle("local.service", `"web"`, `"shop"`)))
	s.right(`directors=local.directors; meant=["address_elsewhere"]; protocol="tcp"`)
	s.right(`recommended=false; recommended=true`)
	s.right(`scheduler="rr"; scheduler="wlc"; scheduler="sed"; scheduler="sh"; scheduler="mh"`, with(`scheduler_flags=`), onVRRP)
	s.wrong(`scheduler="twos"`, with(`scheduler_flags=`)) // not in the guest's kernel
	s.wrong(`scheduler="wrr"`, with(`scheduler_flags=`), on(Anycast))
	s.right(`scheduler_flags=["mh-fallback"]; scheduler_flags=["mh-fallback", "mh-port"]`, with(`scheduler="mh"`))
	s.right(`persistence.timeout="1s"; persistence.prefix_length=24`, with(`persistence.timeout="2s"`), onVRRP)
	s.right(`follow=lvs_vrrp_instance.web.name`, onVRRP)
	s.wrong(`follow="wbe"`, onVRRP)
	s.wrong(`follow=lvs_vrrp_instance.api.name`, on(MasterMaster), preferD1)
	s.wrong(`one_packet=true; address="192.0.2.200"; port=88`, when(isPlainDR))

	s.right(`quorum.weight=2`)
	s.right(`quorum.hysteresis=1`, given(`/real_server.*.weight=3`), with(`quorum.weight=2`))
	const sorry = `sorry_server.address="192.0.2.25"; sorry_server.port=local.port`
	s.right(sorry+`; sorry_server.forwarding_method="tunnel"`, with(sorry))
	s.wrong(`quorum.weight=200`, given(sorry))
	s.each(Slip, `quorum.weight=100`)
	s.right(`fail_open={}; fail_open.below_percent=50`)
	s.right(`fail_open.enabled=false`)
	for _, fallback := range []scope{
		s.and(tagged("sorry-server"), given(sorry)),
		s.and(tagged("fail-open"), given(`fail_open={}`)),
		s.and(tagged("backup"), prepared(Config.addBackup)),
	} {
		fallback.wrong(`health_check.http.path="/standby"`, prepared(Config.resetChecks))
	}

	s.right(`firewall_mark=7; family="ipv4"`, onVRRP, prepared(Config.resetChecks),
		with(`address=; port=; firewall_mark=7; family="ipv4"; health_check.http.port=80; /real_server.*.port=0`))

	// The client speaks TCP, so the attributes of UDP go to a second service on the same VIP.
	udp := all.in("virtual_server.udp", family("service"), does(func(c Config) {
		c.addService("udp", `address=local.vip; port=7; protocol="udp"`)
	}))
	udp.right(`protocol="udp"; one_packet=true`, tagged("udp"))
	udp.right(`persistence.engine="sip"`, onVRRP)
	udp.right(`directors=["d1"]`, on(Pair, MasterMaster, Anycast))
	all.add(Right, "remove-udp", family("service"), with(`/virtual_server.udp=; /real_server_group.udp=`))
}

func serverEdits(all scope) {
	s := all.in(servers, family("servers"))
	forwardingEdits(s)
	timeoutEdits(s.in("timeouts", ungrouped))
	s.right(`weight=5; weight=2`)
	s.right(`description="rack 4"`)
	s.right(`upper_threshold=50000`, onVRRP)
	s.right(`lower_threshold=30000`, onVRRP, with(`upper_threshold=40000`))
	s.wrong(`upper_threshold=1`, witnessed, on(Pair, MasterMaster, Trio), with(`lower_threshold=`), when(func(c Config) bool {
		return isPlainDR(c) && c.grouped() && len(c.Carriers()) > 1 && len(c.webServers()) == 2 && !c.has(service+".persistence")
	}))
	s.wrong(`upper_threshold=50000`, on(Anycast), tagged("anycast"))
	s.right(`port=8081`, natReady, given(`forwarding_method="nat"; tunnel=`))
	s.wrong(`port=81`, prepared(Config.resetChecks))
	s.wrong(`port=81`, tagged("nat"), natReady, prepared(Config.resetChecks), given(`forwarding_method="nat"; tunnel=`))
	s.each(Request, `weight=0`, untracked, family("requests"))
	s.right(`directors=local.directors; meant=["unconfirmed"]`, ungrouped)
	s.right(`virtual_server="${lvs_virtual_server.web.name}"`, ungrouped, does(toggle("local.service", `"web"`, `"shop"`)))
	s.wrong(`virtual_server="wbe"`, ungrouped)

	one := all.in("real_server.a", family("servers"), tagged("one"), when(func(c Config) bool { return c.has("real_server.a") }))
	one.right(`weight=0; weight=7; backup=true; address="192.0.2.24"`)
	one.each(Slip, `address="192.0.2.31"`, prepared(Config.resetChecks), // "up" enables traffic before the first check
		when(func(c Config) bool { return c.inherited("real_server.a", "initial_state") != "up" }))

	g := all.in(group, family("servers"), when(Config.grouped))
	timeoutEdits(g.in("timeouts"))
	g.right(`directors=local.directors; meant=["unconfirmed"]`)
	g.right(`virtual_server="${lvs_virtual_server.web.name}"`, does(toggle("local.service", `"web"`, `"shop"`)))
	g.wrong(`virtual_server="wbe"`)

	pool := all.and(family("servers"))
	pool.add(Right, "add-server", generates(group+".servers"), does(func(c Config) { c.addServer("extra", 23) }))
	pool.add(Right, "add-backup", generates(servers+".backup"), does(Config.addBackup))
	pool.add(Right, "remove-server", does(func(c Config) { c.set(c.resources("real_server")[0], "") }))
	pool.add(Right, "remove-server,below-quorum", onVRRP, given("/real_server.*.weight=1; /"+service+".quorum.weight=2"),
		does(func(c Config) { c.set(c.resources("real_server")[0], "") }))
	pool.add(Request, "remove-all-servers", with(`/real_server=`), untracked, family("requests"))
}

// untracked restricts an edit that stops the service to VIPs that stay on the network without it.
var untracked = when(func(c Config) bool {
	return !c.has(instance+".track_virtual_servers") && c.get(anycast+".on_failure") != "withdraw"
})

func settingsEdits(all scope) {
	s := all.in(settings, family("settings"))
	s.right(`directors=local.directors; meant=["conn_reuse_mode"]`, with(`sysctls.schedule_icmp=true`))
	s.in("sysctls").right(`conn_reuse_mode=2; conntrack=true; expire_quiescent_template=true; ip_forward=true;
		ipv6_forward=true; schedule_icmp=true; sloppy_tcp=true; ip_nonlocal_bind=true; ipv6_nonlocal_bind=true; accept_local=true`)
	s.right(`sysctls.expire_nodest_conn=true`, onVRRP)
	s.right(`sysctls.expire_nodest_conn=false`, on(Single))
	s.wrong(`sysctls.ip_forward=false`, natReady, inheritedForwarding, given("/"+service+`.forwarding_method="nat"; /`+service+".tunnel="))
	s.wrong(`sysctls.sloppy_tcp=false; sysctls.expire_nodest_conn=true`, on(Anycast), tagged("anycast"))

	timeouts := s.and(with(`timeouts=; connection_timeouts=; sysctls.schedule_icmp=true`))
	timeoutEdits(timeouts.in("timeouts"))
	timeouts.in("connection_timeouts").right(`tcp="20m"; tcp_fin="30s"; udp="1m"`)

	sync := s.in("connection_sync", with(`interface="eth0"`))
	sync.right(`interface="eth1"; group="224.0.0.82"; max_length=1200; port=8849; refresh="30s"; sync_id=9; ttl=2;
		interfaces.d1="eth0"`)
	sync.right(`follow=lvs_vrrp_instance.web.name`, on(Single, Pair))
	sync.each(Slip, `interface="eht0"; interface="down0"`)
	s.right(`connection_sync=`, with(`sysctls.schedule_icmp=true`))
	s.add(Right, "remove-settings", with(`/ipvs_settings=`))
}

// addBackup adds the standby host as a backup server, unless there is one.
func (c Config) addBackup() {
	if !c.hasBackup() {
		c.addServer("standby", 25)
		c.set("real_server.standby.backup", "true")
	}
}

// toggle returns a change that switches a value between two expressions.
func toggle(path, first, second string) func(Config) {
	return func(c Config) {
		if c.values[path] == first {
			c.set(path, second)
		} else {
			c.set(path, first)
		}
	}
}

// isPlainDR reports whether the web service has an address and a port, and forwards without changing the port.
func isPlainDR(c Config) bool { return c.has(service+".port") && !c.usesNAT() }
