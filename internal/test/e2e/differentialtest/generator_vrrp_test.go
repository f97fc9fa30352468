package differentialtest

import (
	"fmt"
)

// networks are those of the host's interfaces.
var networks = map[string]string{"eth0": "192.0.2.", "eth1": "198.51.100.", "eth2": "198.18.0."}

var garpTemplates = []string{"garp_master_delay #<2|10>", "garp_master_repeat #<1|3>", "garp_master_refresh #60", "garp_master_refresh_repeat #2"}

// routing generates scripts, instances and sync groups.
func (g *generator) routing(members map[string][]string) []node {
	var scripts, rest []node
	for _, name := range []string{"s1", "s2", g.pick("s3", "s1")} {
		scripts = append(scripts, g.block(object{owner: name}, "vrrp_script "+name,
			g.some(95, "script "+g.usually(command, "/usr/bin/test -f /run/ok")),
			g.some(50, "interval #<2|5>", "weight <-|>#<20|60>< reverse|||>"), g.some(25, "timeout #<1|2|9>", "rise #2", "fall #3", "init_fail")))
	}
	names := []string{"A", "B", "C"}[:1+g.IntN(3)]
	for i, name := range names {
		rest = append(rest, g.instance(name, i+1))
	}
	for _, name := range []string{"G", "H"} {
		if !g.chance(25) {
			continue
		}
		var listed []node
		for _, member := range []string{"A", "B", "C"} {
			if g.chance(75) {
				listed, members[name] = append(listed, node{text: member}), append(members[name], member)
			}
		}
		rest = append(rest, g.block(object{owner: name}, "vrrp_sync_group "+name, g.list("group", listed),
			g.some(35, "<sync_group_tracking_weight|global_tracking>"), g.trackers(), g.notifications()))
	}
	rest = append(rest, g.maybe(60, g.block(object{owner: global}, "global_defs",
		g.some(15, "vrrp_"+garpTemplates[0], "vrrp_"+garpTemplates[1], "vrrp_"+garpTemplates[2], "vrrp_"+garpTemplates[3]),
		g.some(30, "vrrp_version #<2|3>", "router_id d1", "lvs_sync_daemon eth1 <A|inst A|A ~7|A id #7|inst B port #9000 ttl #2|id #9>"),
		g.some(8, "vrrp_min_garp ?", "vrrp_strict< off|>", "vrrp_skip_check_adv_addr")))...)
	if g.chance(70) {
		return append(scripts, g.shuffled(rest)...)
	}
	return g.shuffled(append(scripts, rest...))
}

func (g *generator) trackers() []node {
	const options = "<||| weight <-|>#<30|60>< reverse| noreverse|||>>"
	odd := func() string { return g.usually(options, " weight", " wait 5", " weight 254", " weight 0 reverse") }
	return append(g.list("track_interface", g.some(20, "eth0"+odd(), "eth1"+odd(), "eth2"+odd())),
		g.list("track_script", g.some(30, "s1"+odd(), "s2"+odd(), "s3"+odd()))...)
}

func (g *generator) notifications() []node {
	return g.some(10, "notify "+command, "notify_master "+command, "notify_backup "+command, "notify_fault "+command, "notify_stop "+command)
}

func (g *generator) instance(name string, number int) node {
	on := g.pick("eth0", "eth0", "eth1")
	vip := func(host int) string {
		device, dev := on, ""
		if g.chance(25) {
			device = g.pick("eth0", "eth1", "eth2")
			dev = " dev " + device
		}
		return fmt.Sprint(networks[device], 100+10*number+host, "</~24|/~24||/32>", dev, "<||| label "+device+":1| no_track| brd +>",
			g.usually("", " scope link", " scope global", " label", " label much-too-long-for-a-label", " brd none"))
	}
	vip6 := func(host int) string { return fmt.Sprintf("2001:db8::%d%d</64|>", number, host) }
	first, second, peers := vip(0), vip(1), networks[on]
	if g.chance(15) {
		first, second, peers = g.pick(fmt.Sprintf("fe80::%d/64", number), vip6(0)), vip6(1), "2001:db8::"
	}
	var unicast []node
	if g.chance(25) {
		unicast = append(g.list("unicast_peer", g.one(peers+"12<||| min_ttl ~250| max_ttl 200>"), g.some(30, peers+"13")),
			g.some(50, "<unicast|unicast|mcast>_src_ip "+peers+"11", "unicast_ttl #64")...)
	}
	const routeOptions = "<||| metric #50| table <10|010|0x10|main>| no_track| scope global>"
	routes := g.list("virtual_routes",
		g.maybe(25, g.one("<|to >10.1.0.0/16 <via|gw> <192.0.2.1|198.51.100.1|192.0.2.1 dev eth0|198.51.100.1 dev eth1>"+routeOptions)...),
		g.maybe(10, g.one("10.2.0.0/~24 dev eth2"+routeOptions)...), g.maybe(5, g.one("<blackhole|unreachable> 10.3.0.0/16")...),
		g.maybe(5, g.one("<default|any> via 198.51.100.1 dev eth1")...), g.maybe(5, g.one("<default6 dev eth1|default via 2001:db8::1 dev eth0>")...),
		g.maybe(3, g.one("10.4.0.0/16 <dev eth1 mtu 1400|via 2001:db8::1>")...))
	return g.block(object{owner: name}, "vrrp_instance "+name,
		g.one("interface "+on), g.one(fmt.Sprint("virtual_router_id <|0|+>", 50+number)), g.some(10, fmt.Sprint("virtual_router_id #", 60+number)),
		g.list("virtual_ipaddress", g.one(first), g.some(40, second), g.maybe(g.oddity/2, g.one(g.pick(vip6(2), vip(2)))...)),
		g.list("virtual_ipaddress_excluded", g.some(12, vip(3), vip6(4)), g.maybe(4, g.one(first)...)),
		g.some(80, "priority #<100|150|150|90|255>", "state "+g.usually("<MASTER|BACKUP|BACKUP>", "master", "SLAVE")),
		g.some(30, "advert_int #<1|2|0.5|1.4|0.104|50>", "version #<2|3>", "nopreempt", "preempt_delay #<5|0.5>"),
		g.some(10, garpTemplates...), g.some(6, "preempt", "accept", "no_accept", "strict_mode ?", "use_vmac<|| vm"+name+"| vm"+name+" 02:00:00:00:00:0"+name+">"),
		g.some(3, "dont_track_primary", "down_timer_adverts 5", "lvs_sync_daemon_interface eth2", "promote_secondaries"),
		g.maybe(15, g.list("virtual_rules", g.some(50, "from <10.9.0.0/16|10.9.0.1|2001:db8:9::/48> table <9|0x10>< priority 9| preference 10|>",
			"<to 10.8.0.0/16|fwmark 0x20|fwmark 4/0xc|iif eth2|iif eth1 no_track|oif eth2> lookup <7|main>< order 20|>"))...),
		g.maybe(40, g.block(object{}, "authentication", g.some(90, "auth_type "+g.usually("PASS", "AH", "pass"), "auth_pass <lantern|a-long-password>"))),
		unicast, routes, g.trackers(), g.notifications())
}
