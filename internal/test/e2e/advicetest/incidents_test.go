package advicetest

import (
	"net/http"
	"time"
)

// adviceDelay is longer than the placement rules wait before they advise a failover.
const adviceDelay = 14 * time.Second

const fromDirectors = "iptables-legacy -A INPUT -i eth0 ! -s 198.51.100.0/24 -p tcp --dport 80"

var incidentsWithoutIPVS = []incident{
	{
		name: "VRID clash has ended", layout: proxyPair,
		fault:  (*site).clashBriefly,
		client: served, verdict: `d1 has the VIP`, cause: `192.0.2.50.*same virtual_router_id.*last seen at \d`,
		shows: `time=.*192\.0\.2\.50`,
	},
	{
		name: "firewalls drop all but the clients", layout: proxyPair, lasts: adviceDelay,
		fault:  func(s *site) { s.run("d2 d1", fromDirectors+" -j DROP") },
		client: served, verdict: `^not known to be served`, cause: `firewall of d1`,
		never: `failover`, shows: `198\.51\.100\.1:\d+`,
	},
	{
		name: "firewalls drop probes and the backup is broken", layout: proxyPair, lasts: adviceDelay,
		fault: func(s *site) {
			s.unbind("d2")
			s.run("d2 d1", fromDirectors+" -j DROP")
		},
		client: served, verdict: `^not known to be served`, cause: `firewall of d1`,
		never: `failover`, shows: `198\.51\.100\.1:\d+`,
	},
	{
		name: "firewalls refuse all but the clients", layout: proxyPair, lasts: adviceDelay,
		fault:  func(s *site) { s.run("d2 d1", fromDirectors+" -j REJECT --reject-with tcp-reset") },
		client: served, verdict: `^not known to be served`, cause: `firewall of d1`,
		never: `failover`, shows: `198\.51\.100\.1:\d+`,
	},
	{
		name: "holder does not listen on the VIP", layout: proxyPair,
		fault:  func(s *site) { s.unbind("d1") },
		client: unserved, verdict: `^not served`, cause: `on d1: .*:80 are refused`,
		next: `If clients are refused too.*failover front$`, repairs: true,
	},
	{
		name: "outage after a manual failover", layout: proxyPair,
		fault: func(s *site) {
			s.failOver()
			s.unbind("d2")
		},
		client: unserved, verdict: `^not served`, cause: `on d2: .*refused.*manual failover`,
		next: `failover --undo front$`, repairs: true,
	},
	{
		name: "holder's proxy stops", layout: proxyPair,
		fault:  func(s *site) { s.stopProxy("d1") },
		client: served, verdict: `^not redundant.*d2 has the VIP`, cause: `on d1: .*proxy fails: connection refused`,
		shows: `Failed to connect to 127.0.0.1 port 80`,
	},
	{
		name: "both proxies stop", layout: proxyPair,
		fault:  func(s *site) { s.stopProxy("d2 d1") },
		client: unserved, verdict: `^not served`, cause: `on d1 and d2: .*proxy fails: connection refused`,
		shows: `Failed to connect to 127.0.0.1 port 80`,
	},
	{
		// No check sees this, so status can only limit its claim to what it has observed.
		name: "every page but healthz is 502", layout: proxyPair, lasts: 5 * time.Second,
		fault: func(s *site) {
			for _, p := range s.proxies {
				p.siteStatus.Store(http.StatusBadGateway)
			}
		},
		client: unserved, verdict: `d1 has the VIP, and accepts connections on port 80`, cause: `^$`,
		never: `served`,
	},
	{
		name: "every response is 502", layout: proxyPair,
		fault: func(s *site) {
			for _, p := range s.proxies {
				p.siteStatus.Store(http.StatusBadGateway)
				p.healthStatus.Store(http.StatusBadGateway)
			}
		},
		client: unserved, verdict: `^not served`, cause: `on d1 and d2: .*proxy fails: status 502`,
		shows: `HTTP/1.1 502 Bad Gateway`,
	},
	{
		name: "only healthz is missing", layout: proxyPair,
		fault: func(s *site) {
			for _, p := range s.proxies {
				p.healthStatus.Store(http.StatusNotFound)
			}
		},
		client: served, verdict: `^not known to be served`, cause: `proxy fails: status 404`,
		next: `/healthz`, shows: `HTTP/1.1 404 Not Found`,
	},
	{
		name: "own link is down", layout: proxyPair,
		fault:  func(s *site) { must(s.t, s.hosts["d1"].Cut()) },
		client: served, verdict: `d2 cannot be reached`, cause: `d1.*eth0 has no carrier`,
		never: `powered`, shows: `NO-CARRIER`,
	},
	{
		name: "partner's link is down", layout: proxyPair,
		fault:  func(s *site) { must(s.t, s.hosts["d2"].Cut()) },
		client: served, verdict: `d2 cannot be reached.*d1 has the VIP`, cause: `^d2 does not respond`,
		shows: `eth0 has no carrier`,
	},
	{
		name: "holder's agent is stopped", layout: proxyPair, readOn: "d2",
		fault:  func(s *site) { must(s.t, s.directors["d1"].Stop()) },
		client: served, verdict: `d1 cannot be reached.*d2 has the VIP`, cause: `^d1 .*agent is probably stopped`,
		shows: `msg="agent stopped"`,
	},
	{
		name: "another host has the VIP", layout: proxyPair,
		fault: func(s *site) {
			s.addHost("stranger", 50)
			s.run("stranger", "ip link set eth0 address 02:00:00:00:00:50")
			s.run("stranger", "ip address add "+vip+"/24 dev eth0")
			s.run("stranger", "ip route add default via 192.0.2.1")
			s.run("stranger", "busybox ping -c 1 192.0.2.11")
			// Otherwise chance decides whose ARP reply counts.
			s.run("c d2", "ip neighbor replace "+vip+" dev eth0 lladdr 02:00:00:00:00:50")
		},
		client: unserved, verdict: `^not served`, cause: `02:00:00:00:00:50.* also has 192.0.2.100`,
		never: `failover`, shows: `192\.0\.2\.50 .*02:00:00:00:00:50`,
	},
	{
		name: "backup's firewall drops adverts", layout: proxyPair,
		fault:  func(s *site) { s.run("d2", "iptables-legacy -A INPUT -p 112 -j DROP") },
		client: served, verdict: `d1 has the VIP, and accepts`, cause: `adverts are blocked`,
		shows: `-p 112 -j ACCEPT`,
	},
	{
		name: "virtual route collides with the host's", layout: proxyPair,
		fault: func(s *site) {
			s.putInstance("d2 d1", `,"virtual_routes":[{"destination":"0.0.0.0/0","via":"192.0.2.1","source":"192.0.2.100"}]`)
		},
		client: served, verdict: `warning.*d1 has the VIP`, cause: `route to 0.0.0.0/0.*has its own route`,
		shows: `default via 192.0.2.1 dev eth0`,
	},
	{
		name: "virtual route has a wrong gateway", layout: proxyPair,
		fault: func(s *site) {
			s.putInstance("d2 d1", `,"virtual_routes":[{"destination":"10.9.0.0/16","via":"203.0.113.1"}]`)
		},
		client: served, verdict: `warning.*d1 has the VIP`, cause: `route to 10.9.0.0/16.*gateway is not on`,
		shows: `192.0.2.11/24`,
	},
	{
		name: "holder loses its default route", layout: proxyPair,
		fault:  func(s *site) { s.run("d1", "ip route del default") },
		client: unserved, verdict: `default route lost on d1`, cause: `^d1: .*lost its IPv4 default route`,
		repairs: true,
	},
	{
		name: "holder's default route loses its carrier", layout: proxyPair,
		fault: func(s *site) {
			s.run("d1", "ip link add uplink up type veth peer name switch") // the peer stays down
			s.run("d1", "ip address add 10.8.0.11/24 dev uplink")
			s.run("d1", "ip route replace default via 10.8.0.1")
		},
		client: unserved, verdict: `default route lost on d1.*d1 has the VIP`, cause: `^d1: .*uplink has no carrier`,
		shows: `NO-CARRIER`,
	},
	{
		name: "primary database stops", layout: databasePair,
		fault:  func(s *site) { s.stopDatabase["d1"]() },
		client: unserved, verdict: `^not served`, cause: `on d1: .*connection refused; on d2: .*replica`,
		next: `on d1`, shows: `LISTEN .*`,
	},
	{
		name: "fenced database's successor runs", layout: databasePair,
		fault:  (*site).supersede,
		client: served, verdict: `^multiple primaries.*d2 has the VIP`, cause: `primary role`,
		next: `on d1 a replica of that on d2`, never: `unfence`, shows: `time=\S+ .*database is superseded`,
	},
	{
		name: "fenced database's successor stops", layout: databasePair,
		fault: func(s *site) {
			s.supersede()
			s.stopDatabase["d2"]()
		},
		client: unserved, verdict: `^not served`, cause: `on d1: .*superseded.*on d2: .*connection refused`,
		next: `writes missing from d1 are lost.*unfence front$`, repairs: true,
	},
	{
		name: "fenced database's successor is cut off", layout: databasePair,
		fault: func(s *site) {
			s.supersede()
			must(s.t, s.hosts["d2"].Cut())
		},
		client: unserved, verdict: `^not known to be served`, cause: `^d2 does not respond.*superseded`,
		next: `^check d2`, never: `unfence`, shows: `eth0 has no carrier`,
	},
}

var incidentsWithIPVS = []incident{
	{
		name: "UDP server is switched off", layout: udpBalancer,
		fault: func(s *site) {
			must(s.t, s.hosts["rs1"].Cut())
			s.run("d1 d2", "ip neighbor flush to 192.0.2.21") // instead of waiting up to 50 s for the entry to expire
		},
		client: served, verdict: `1 real server unhealthy`, cause: `192.0.2.21:7 .*no route to host`,
		shows: `100% packet loss`,
	},
	{
		name: "inside port is dead", layout: twoArmedBalancer,
		fault:  func(s *site) { s.cutInside("d1") },
		client: served, verdict: `^not redundant.*d2 has the VIP`, cause: `d1.*eth1 has no carrier`,
		never: `sync`, shows: `NO-CARRIER`,
	},
	{
		name: "all real servers stop", layout: webBalancer,
		fault: func(s *site) {
			for _, server := range s.Servers {
				must(s.t, server.Stop())
			}
		},
		client: unserved, verdict: `^not served`, cause: `2 of 2 real servers .*connection refused`,
		shows: `onnect to 192\.0\.2\.21 port 80`,
	},
	{
		name: "all real servers lose the VIP", layout: webBalancer,
		fault:  func(s *site) { s.run("rs1 rs2", "ip address del "+vip+"/32 dev lo") },
		client: unserved, verdict: `^not served`, cause: `cannot connect to 2 real servers.*own address, but not on the VIP`,
		never: `failover`, shows: `192\.0\.2\.22:80\s+the server responds on its own address, but not on the VIP`,
	},
}
