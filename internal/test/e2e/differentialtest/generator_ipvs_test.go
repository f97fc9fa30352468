package differentialtest

import "fmt"

// endpointsPerService is how many consecutive addresses and firewall marks belong to one virtual_server.
const endpointsPerService = 16

const methods = "<NAT|DR|DR|TUN|TUN type gue port ~6080< csum|>|TUN type gre>"

// checkKinds maps keepalived's checks to the kinds of health check.
var checkKinds = map[string]string{
	"TCP_CHECK": "tcp", "HTTP_GET": "http", "SSL_GET": "http", "SMTP_CHECK": "smtp", "DNS_CHECK": "dns", "UDP_CHECK": "udp", "PING_CHECK": "ping", "MISC_CHECK": "script",
}

// slots is how many consecutive configurations with virtual servers have disjoint addresses. Virtual servers do not
// affect each other, so one keepalived runs them all, which saves most of the time in a guest.
const slots = 7

// balancing generates virtual servers and their groups. Only the first slot has global settings.
func (g *generator) balancing(slot int) (top []node) {
	for i := range 1 + g.IntN(2) {
		top = append(top, g.service(2*slot+i+1)...)
	}
	if slot > 0 {
		return g.shuffled(top)
	}
	top = append(top, g.maybe(80, g.block(object{owner: global}, "global_defs",
		g.some(70, "lvs_timeouts <tcp #600|tcpfin #30|tcp #900 tcpfin #20>"), g.some(20, "lvs_flush")))...)
	return g.shuffled(top)
}

func (g *generator) method(keyword string) string {
	return keyword + " " + g.usually(methods, "dr", "TUN type gue", "TUN csum")
}

func (g *generator) timing(percent int) []node {
	return g.some(percent, "delay_loop #<6|10|7.5>", "connect_timeout #<1|3|6|0.5>", "retry #<1|3>", "delay_before_retry #<2|6>", "warmup #1")
}

func (g *generator) service(number int) (top []node) {
	owner, is6, first := object{owner: fmt.Sprint("vs", number)}, g.chance(15), number*endpointsPerService
	vip := func(n int) string {
		if is6 {
			return fmt.Sprintf("2001:db8:a::%x", first+n)
		}
		return fmt.Sprint("203.0.113.", first+n)
	}
	server := func(n int) string {
		if is6 != g.chance(g.oddity/5) {
			return fmt.Sprintf("2001:db8:b::%x0%d", number, n)
		}
		return fmt.Sprintf("10.0.%d.%d", number, n)
	}
	const port = " ~<80|80|80|443|0>"
	header := "virtual_server " + vip(0) + port
	switch g.IntN(5) {
	case 0:
		header = fmt.Sprint("virtual_server fwmark ~", first)
	case 1:
		header = "virtual_server group " + owner.owner
		end, bits := fmt.Sprint(first+3), "/31"
		if is6 {
			end, bits = fmt.Sprintf("%x", first+3), "/127"
		}
		for more := true; more; more = g.chance(10) {
			group := g.list("virtual_server_group "+owner.owner, g.one(vip(0)+port), g.maybe(50, g.one(vip(1)+" <443|8080>")...),
				g.maybe(25, g.one(g.usually(vip(2), vip(3), vip(4))+"-<"+end+"|"+vip(3)+">"+port)...), g.maybe(15, g.one(g.usually(vip(6), vip(7))+bits+port)...),
				g.maybe(20, g.one(fmt.Sprint("fwmark ~", first+1, g.usually("", " inet", " inet6")))...))[0]
			group.object = owner
			top = append(top, group)
		}
	}
	var servers []node
	for n := range 1 + g.IntN(3) {
		servers = append(servers, g.server(server(n+1)))
	}
	return append(top, g.block(owner, g.expand(header), servers,
		g.some(90, "protocol "+g.usually("<TCP|TCP|TCP|tcp|UDP>", "ICMP"), g.method("<lb_kind|lvs_method>"), "<lb_algo|lvs_sched> "+g.usually("<rr|wrr|lc|wlc|sh|sh>", "RR")),
		g.timing(35), g.some(25, "persistence_timeout <#50|#600|>", "sorry_server "+server(9)+"<| ~80| 8080>"),
		g.some(10, "persistence_granularity <255.255.255.0|255.255.0.0|64>", "ops", "sh-port", "sh-fallback", "flag-<1|2|3>", "alpha", "omega", "inhibit_on_failure",
			"quorum #<2|3>", "hysteresis #1", "weight #4", "virtualhost service.example", "ha_suspend", "quorum_up "+command, "quorum_down "+command,
			g.method("sorry_server_lvs_method")),
		g.some(4, "ip_family <inet|inet6>", "sorry_server_inhibit")))
}

func (g *generator) server(address string) node {
	var checks []node
	for more := g.chance(85); more; more = g.chance(15) {
		checks = append(checks, g.check(address))
	}
	return g.block(object{server: address}, g.expand("real_server "+address+"< ~80| ~80| ~80| 8080| 0|>"), checks, g.some(60, "weight #<1|2|100>"), g.timing(8),
		g.some(8, g.method("lvs_method"), "uthreshold #1000", "inhibit_on_failure ?", "alpha ?", "virtualhost server.example", "notify_up "+command, "notify_down "+command),
		g.some(2, "lthreshold #100"))
}

func (g *generator) check(server string) node {
	kind := g.pick("TCP_CHECK", "TCP_CHECK", "HTTP_GET", "HTTP_GET", "SSL_GET", "SMTP_CHECK", "DNS_CHECK", "UDP_CHECK", "PING_CHECK", "MISC_CHECK")
	other := "10.9.9.9"
	if pattern(":").MatchString(server) {
		other = "2001:db8:9::9"
	}
	own := append(g.some(50, "connect_port #<80|8080>", "connect_timeout #<1|2|3>"), g.some(6, "connect_ip "+other, "bindto "+other+"9", "bind_if eth<1|2>", "fwmark #7")...)
	switch kind {
	case "HTTP_GET", "SSL_GET":
		for more := g.chance(97); more; more = g.chance(25) {
			own = append(own, g.block(object{}, "url", g.some(95, "path /<|health|a/b>"),
				g.some(60, "status_code "+g.usually("<200|302|200-204|200 301>", "0200", "+200", "2xx", "600", "299-200")),
				g.some(10, "virtualhost url.example", "digest 0123456789abcdef0123456789abcdef", `regex <ok|"all is well"|two words>`, "regex_no_match")))
		}
		own = append(own, g.some(15, "nb_get_retry #3", "virtualhost check.example", "http_protocol 1.1", "enable_sni")...)
	case "SMTP_CHECK":
		if g.chance(30) {
			own = []node{g.block(object{}, "host", g.one("connect_timeout ~2"), g.some(70, "connect_port #25", "connect_ip "+other))}
		}
		own = append(own, g.some(50, "helo_name <a|b>.example")...)
	case "DNS_CHECK":
		own = append(own, g.some(60, "type <A|mx|TXT|SRV>", "name <a|b>.example")...)
	case "UDP_CHECK":
		own = append(own, g.some(40, "payload <0102|ab cd ef>", "require_reply <01|0203>")...)
	case "MISC_CHECK":
		own = append(g.some(95, "misc_path "+g.usually(g.pick(command, `"/usr/bin/true `+server+` 80"`), "/usr/bin/test -f /run/ok")), g.some(40, "misc_timeout #<2|5>", "misc_dynamic")...)
	}
	return g.block(object{check: checkKinds[kind]}, kind, own, g.some(20, "retry #<0|2|3>", "delay_before_retry #<3|6>", "delay_loop #<8|20>"), g.some(6, "alpha ?"))
}
