package edit

// preferD1 restricts an edit to configurations in which d1 is sure to be active.
var preferD1 = when(Config.prefersD1)

func (c Config) prefersD1() bool {
	return c.get(instance+".members.d1.priority") == "150" && c.get(instance+".members.d2.priority") == "100" &&
		!c.has(instance+".preempt")
}

// vipOptions is the path of the VIP's options in the VRRP instance.
const vipOptions = `address_options.("${local.vip}/24")`

// vrrpEdits declares the edits of the VRRP instance. Clients are on eth0, eth1 connects only the directors, and down0 is
// down.
func vrrpEdits(all scope) {
	s := all.in(instance, family("VRRP"), onVRRP)
	hookEdits(s, "active")
	timeoutEdits(s.in("timeouts"))
	s.right(`name="front"; accept_mode=true; advertisement_interval="2s"; checksum_compatibility="rfc5798"; preempt=false;
		preempt_delay="1s"; sync_group="all"; meant=["lone_sync_group"]; virtual_addresses.1="192.0.2.103/24"`)
	s.wrong(`accept_mode=false`, when(isPlainDR), with(`version=2`))
	s.wrong(`virtual_addresses.0="192.0.2.200/24"`, when(isPlainDR))
	s.wrong(`virtual_addresses.1="192.0.2.1/24"`) // the client's
	s.wrong(`excluded_addresses.0.address="192.0.2.98/24"`, natReady, inheritedForwarding,
		given("virtual_addresses.1=; /"+service+`.forwarding_method="nat"; /`+service+".tunnel="))
	s.wrong(`accept_mode=false`, witnessed, tagged("proxy"), on(Proxy), given(`service_ports=[80]`),
		when(func(c Config) bool { return len(c.Carriers()) == 2 }))
	s.right(`service_ports=[80]`, on(Proxy, ProxyTrio)) // elsewhere nothing listens once the virtual server has left the port
	s.right(`service_ports=["53/udp"]`)
	s.wrong(`service_ports=["http"]`)
	yieldEdits(s)
	drainEdits(s)
	s.right(`priority=120`, on(Single))
	s.right(`members.d2.priority=90`, onPairs, preferD1)
	s.in("garp").right(`delay="1s"; rate=100; refresh="10s"; refresh_repeat=2; repeat=1`)
	s.in(vipOptions).right(`label="eth0:web"; interface="eth0"`)
	s.in(vipOptions).wrong(`interface="down0"`, with(`label=`), given("/"+instance+".track_interfaces.down0="))

	excluded := s.in("excluded_addresses.1", with(`address="198.51.100.99/24"; interface=; label=`))
	excluded.right(`address="198.51.100.98/24"; interface="eth1"; label="eth0:x"`)
	excluded.each(Slip, `interface="down0"`)

	route := s.and(with(`virtual_routes=`)).in("virtual_routes.0", with(`destination="198.18.0.0/24"`))
	route.right(`destination="198.18.1.0/24"; interface="eth1"; metric=50; source=local.vip; table=50; type="blackhole"`)
	route.right(`via="192.0.2.25"; onlink=true`, with(`via="192.0.2.25"; interface="eth0"`))
	route.each(Slip, `via="198.18.9.1"; interface="down0"`)

	rule := s.and(with(`virtual_rules=`)).in("virtual_rules.0", with(`priority=100; table=50`))
	rule.right(`priority=200; table=51; family="ipv6"; from="198.18.0.0/24"; to="198.18.1.0/24"; firewall_mark=8;
		firewall_mask=15; input_interface="eth1"; output_interface="eth1"`)
	s.right(`track_primary_interface=false`)

	electionEdits(s.and(family("election")))
	trackerEdits(s.and(family("tracker")))
}

// electionEdits declares the edits that move the VIP or keep the directors from receiving each other's adverts.
func electionEdits(s scope) {
	s.right(`virtual_router_id=62; virtual_mac=true`, forced)
	s.right(`virtual_router_id=63`, forced, tagged("renamed"), with(`name="edge"`))
	s.wrong(`virtual_router_id=71`, on(MasterMaster), when(func(c Config) bool { return c.advertInterface() == "eth0" }))
	s.right(`interface="eth1"`, forced, with(vipOptions+`.interface="eth0"`))
	s.wrong(`interface="down0"; interface="eht0"`, when(func(c Config) bool { return !c.has(instance + ".members.d1.interface") }))
	s.wrong(`interface="eth1"`, tagged("with-vip"), when(func(c Config) bool { return !c.has(instance + ".address_options") }))
	s.right(`version=2`)
	password := s.and(given(`version=2`), with(`auth_pass_wo=; auth_pass_wo_version=`))
	password.right(`auth_pass_wo="first"`, with(`auth_pass_wo_version=1`))
	password.right(`auth_pass_wo_version=2`, with(`auth_pass_wo="second"`))
	hmacEdits(s.and(with(`auth_hmac=`)).in("auth_hmac"))

	s = s.and(onPairs, when(func(c Config) bool { return len(c.Carriers()) == 2 }))
	s.right(`members.d2.priority=200; members.d1.priority=50; members.d1=; members.d2=`, forced)
	s.right(`members.d1.interface="eth1"`, forced, with(`members.d2.interface="eth1";`+vipOptions+`.interface="eth0"`))
	s.wrong(`members.d1.interface="down0"`, with(`members.d2.interface="down0"`))

	const unicast = `unicast=true; members.d1.unicast_address="192.0.2.11"; members.d2.unicast_address="192.0.2.12"`
	s.right(`unicast=true`, with(unicast))
	s.right(`unicast_ttl=64; unicast_minimum_ttl=60; additional_unicast_peers=["192.0.2.25"];
		members.d1.unicast_address="192.0.2.111"`, given(unicast))
	s.each(Slip, `members.d2.unicast_address="192.0.2.200"`, given(unicast))
}

// hmacEdits declares the edits that enable authentication, or rotate its key. Each key ID always has the same secret.
func hmacEdits(s scope) {
	const (
		first  = `keys.("1").secret_wo="the-first-key-of-at-least-32-bytes"`
		second = `keys.("2").secret_wo="the-second-key-of-at-least-32-bytes"`
	)
	s.right(first, with(`active_key=1`))
	s.right(`active_key=2`, with(second))
	s.right(`mode="permissive"; mode="receive_only"; anti_replay="monotonic"; time_window="30s"`, with(first+`; active_key=1`))
}

func trackerEdits(s scope) {
	for _, tracker := range []scope{
		s.in("track_interfaces.eth1"),
		s.in(trackedScript, does(Config.addScript)),
		s.in("track_virtual_servers.(lvs_virtual_server.web.name)", given("/"+service+".follow=")),
	} {
		tracker.right(`weight=0; weight=-60; weight=20; proves_service=true; proves_service=false`, with(`inverse=`))
		tracker.right(`inverse=true`, with(`weight=5; proves_service=`))
		tracker.wrong(`inverse=true`, with(`weight=0`), tagged("fault"))
	}
	s.right(`track_interfaces.down0.weight=-5`)
	s.wrong(`track_interfaces.down0.weight=0; track_interfaces.eht1.weight=0; track_scripts.porbe.weight=0;
		track_virtual_servers.wbe.weight=0`)
	s.wrong(`track_scripts.(lvs_check_script.broken.name).weight=0`, withBrokenScript, tagged("failing"))
	s.in("track_scripts.(lvs_check_script.broken.name)", withBrokenScript, with(`weight=-5`)).wrong(`proves_service=true`, tagged("failing"))
}
