package edit

// serviceFirst removes the reference from the service to its anycast address.
var serviceFirst = given("/" + service + ".address=local.vip")

func anycastEdits(all scope) {
	all = all.and(on(Anycast), family("anycast"))
	s := all.in(anycast)
	hookEdits(s, "withdrawn")
	timeoutEdits(s.in("timeouts"))
	s.right(`name="front"; addresses.1="203.0.113.103"; advertise_by="bgp"; communities=["65000:100"]; on_failure="withdraw";
		on_failure="prepend"; withdraw_delay="3s"; directors=["d2", "d3"]; directors=local.directors`)
	s.right(`track_virtual_servers=[lvs_virtual_server.web.name]`, serviceFirst)
	s.right(`track_scripts=[lvs_check_script.probe.name]`, does(Config.addScript))
	s.wrong(`peers=["r9"]`)
	s.wrong(`addresses.0="203.0.113.200"`, serviceFirst)

	withdrawing := s.and(given(`on_failure="withdraw"`))
	withdrawing.wrong(`track_scripts=["porbe"]; track_virtual_servers=["wbe"]`)
	withdrawing.wrong(`track_scripts=[lvs_check_script.broken.name]`, withBrokenScript)

	const third = `/bgp_peer.r3.name="r3"; /bgp_peer.r3.address="192.0.2.61"; /bgp_peer.r3.remote_as=65000; /bgp_peer.r3.local_as=65001`
	s.right(`peers.2=lvs_bgp_peer.r3.name`, with(third))
	s.right(`peers.2=lvs_bgp_peer.r3.name`, with(third+`; /bgp_peer.r3.directors=["d1"]`), tagged("one-director"))

	// The routers have no static routes, so the other ways to advertise go to an address without clients.
	all.in("anycast_address."+UnusedAnycast, with(`name="`+UnusedAnycast+`"; addresses=["203.0.113.110"]; withdraw_delay="0s"`)).
		right(`advertise_by="kernel_route"; advertise_by="none"`)
}

// UnusedAnycast names an anycast address without a virtual server, which no director announces.
const UnusedAnycast = "spare"

// peerEdits declares the edits of the sessions with router r1. Each of its addresses expects other session parameters.
func peerEdits(all scope) {
	s := all.in("bgp_peer.r1", on(Anycast), family("BGP"))
	timeoutEdits(s.in("timeouts"))
	shared := when(func(c Config) bool { return !c.has("bgp_peer.r1.for_each") })
	s.right(`name="uplink"; hold_time="12s"`)
	s.right(`directors=local.directors`, shared)
	s.right(`router_ids.d1="10.0.0.1"`, shared, with(`/bgp_peer.*.router_ids.d1="10.0.0.1"`))

	session := s.and(with(`address="192.0.2.50"; remote_as=65000; local_as=65001; password_wo=; password_wo_version=;
		source_addresses=; bfd=; graceful_restart=; multihop=; ttl_security=`))
	session.right(`address="192.0.2.51"`)
	session.right(`password_wo="secret"; password_wo_version=2`, with(`address="192.0.2.52"; password_wo="secret"; password_wo_version=1`))
	session.right(`remote_as=65010`, with(`address="192.0.2.53"`))
	session.right(`local_as=65011`, with(`address="192.0.2.54"`))
	session.right(`ttl_security=true; multihop=2`, with(`address="192.0.2.55"`))
	session.wrong(`ttl_security=true; multihop=1`, tagged("wrong"))
	session.right(`source_addresses.d1="192.0.2.111"`, shared)
	session.right(`bfd.interval="2s"; bfd.multiplier=8; graceful_restart="5s"`, with(`bfd.interval="1s"; bfd.multiplier=5`))
	s.each(Slip, `source_addresses.d1="192.0.2.200"`, shared)

	// The VIPs are IPv4, so a link-local peer has a session and no routes.
	linkLocal := all.in("bgp_peer.spare", on(Anycast), family("BGP"), with(`name="spare"; address="fe80::50"; remote_as=65000; local_as=65001`))
	linkLocal.right(`interface="eth0"`)
	linkLocal.wrong(`interface="eht0"`)

	perDirector := s.and(tagged("per-director"), given(`for_each=toset(local.directors); directors=[each.key];
		/anycast_address.web.peers.0=values(lvs_bgp_peer.r1)[0].name`))
	perDirector.right(`hold_time="15s"`)
	for _, variant := range []scope{s, perDirector} {
		variant.wrong(`local_as=65002; remote_as=65020; address="192.0.2.31"`)
		variant.wrong(`password_wo="stale"`, with(`password_wo_version=9`))
	}
	all.in("bgp_peer.*", on(Anycast), family("BGP"), tagged("both-routers")).wrong(`local_as=65002`)
}
