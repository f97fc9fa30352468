package differentialtest

import (
	"cmp"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// endpoint is a service, as the kernel identifies it.
type endpoint struct {
	protocol string
	netip.AddrPort
	mark int
	is6  bool
}

func (e endpoint) object() object {
	name := e.protocol + " " + e.String()
	if e.mark != 0 {
		name = "mark " + text(e.mark) + " ipv6 " + text(e.is6)
	}
	return object{owner: serviceOwner(e.Addr(), e.mark), endpoint: name}
}

// endpointOf reads the service in a line of ipvsadm --save.
func endpointOf(line string) endpoint {
	words := strings.Fields(line)
	if words[1] == "-f" {
		return endpoint{mark: number(words[2]), is6: strings.Contains(line, " -6")}
	}
	return endpoint{protocol: map[string]string{"-t": "tcp", "-u": "udp"}[words[1]], AddrPort: netip.MustParseAddrPort(words[2])}
}

// addBalancing reads the dump of keepalived's checker daemon, and the IPVS table. The table has the services and the
// servers that start as up. The dump adds the other servers, and what the kernel does not know.
func (f facts) addBalancing(dump, table string) {
	f.of(object{owner: global}).setAll("tcp_timeout", find(dump, `LVS TCP timeout = (\d+)`), "tcp_fin_timeout", find(dump, `LVS TCP FIN timeout = (\d+)`))
	services := map[string]string{}
	for _, s := range sections(dump, " ------< Virtual server >") {
		services[serverOwner(netip.MustParseAddr(find(s, `RIP = ([^,]+),`)))] = s
	}
	checks := map[string][]string{}
	for _, s := range sections(dump, ` \S.* -> \[`) {
		server := find(s, `-> \[([^\]]+)\]`)
		checks[server] = append(checks[server], s)
	}
	for _, line := range all(table, `(?m)^(-A .*)$`) {
		e := endpointOf(line)
		service := f.of(e.object())
		s := services[service.owner]
		head, _, _ := strings.Cut(s, "------< Real server")
		service.addService(e, line, head)
		for _, r := range sections(s, "   ------< Real server") {
			service.addServer(e, r, head, checks)
		}
	}
	for _, line := range all(table, `(?m)^(-a .*)$`) {
		e, server := endpointOf(line), netip.MustParseAddrPort(find(line, ` -r (\S+)`))
		o := e.object()
		if o.server = server.Addr().String(); f[key{o, hasServer, ""}] == "" {
			continue // the sorry server
		}
		f.of(o).setAll("port", text(cmp.Or(int(server.Port()), int(e.Port()))), "method", map[string]string{"m": "nat", "g": "dr", "i": "tunnel"}[find(line, ` -([mgi]) `)])
		if weight := find(line, ` -w (\d+)`); weight != "0" { // 0 may be that of a server that is down
			f.of(o).set("weight", weight)
		}
	}
}

func (f fields) addService(e endpoint, line, s string) {
	granularity := find(line, ` -M (\S+)`)
	if granularity == "255.255.255.255" || granularity == "128" {
		granularity = ""
	}
	scheduler := find(line, ` -s (\S+)`)
	quorum, hysteresis := find(s, `quorum = (\d+)`), find(s, `hysteresis = (\d+)`)
	if quorum == "0" { // all weights are 0, so no traffic is forwarded either way
		quorum, hysteresis = "1", "0"
	}
	f.setAll(hasService, "true", "scheduler", scheduler, "flags", sortedSet(all(line, `(sh-\w+)`)), "one_packet", has(line+" ", " -o "),
		"persistence", text(duration(find(line, ` -p (\d+)`), "s")), "granularity", granularity, "quorum", quorum+" "+hysteresis,
		"quorum_up", find(s, `Quorum up notify script = (.*), uid`), "quorum_down", find(s, `Quorum down notify script = (.*), uid`))
	if sorry := find(s, `(?s)sorry server (.*)`); sorry != "" {
		method, tunnel := forwarding(sorry)
		f.setAll("sorry", find(sorry, `\[(.*?)\]`)+" "+serverPort(e, method, number(find(sorry, `^.*:(\d+)\n`)))+" "+method, "sorry_tunnel", tunnel)
	}
}

func forwarding(s string) (method, tunnel string) {
	line := find(s, `forwarding method = (.*)`)
	if !strings.HasPrefix(line, "TUN") {
		return strings.ToLower(line), ""
	}
	return "tunnel", strings.ToLower(find(line, `type = (\w+)`)) + " " + text(number(find(line, `port = (\d+)`))) + " " + has(line, ", checksum")
}

// serverPort returns the port that packets reach a server on. Only NAT changes it, and 0 leaves it unchanged.
func serverPort(e endpoint, method string, port int) string {
	if method != "nat" || port == 0 {
		port = int(e.Port())
	}
	return text(port)
}

func (f fields) addServer(e endpoint, s, service string, checks map[string][]string) {
	f.server = find(s, `RIP = ([^,]+),`)
	method, tunnel := forwarding(s)
	f.setAll(hasServer, "true", "port", serverPort(e, method, number(find(s, `RPORT = (\d+)`))), "weight", find(s, ` WEIGHT = (\d+)`), "method", method, "tunnel", tunnel,
		"thresholds", find(s, `limit range = (.*)`), "notify_up", find(s, `RS up notify script = (.*), uid`), "notify_down", find(s, `RS down notify script = (.*), uid`))
	own := checks[f.server]
	f.set("alpha", has(strings.Join(own, ""), "Alpha = yes"))
	for _, c := range own {
		check := f
		for check.check = checkKinds[find(c, `Keepalive method = (\w+)`)]; f.facts[key{check.object, hasCheck, ""}] != ""; {
			check.check += "+"
		}
		check.setAll("on_failure", has(s, "Inhibit on failure is ON"), "ha_suspend", has(service, "Using HA suspend"))
		check.addCheck(c, service, cmp.Or(find(s, `VirtualHost = '(.*)'`), find(service, `VirtualHost = (\S+)`)))
	}
}

func (f fields) addCheck(s, service, host string) {
	retries := number(find(s, `Retries = (\d+)`))
	f.setAll(hasCheck, "true", "interval", text(duration(find(s, `Delay loop = (\d+)`), "us")), "fall", text(retries+1))
	if retries > 0 {
		f.set("retry_delay", text(duration(find(s, `Delay before retry = (\d+)`), "us")))
	}
	kind := strings.TrimRight(f.check, "+")
	if kind == "script" {
		timeout := cmp.Or(duration(find(s, ` timeout = (\d+)`), "s"), duration(find(service, `delay_loop = (\S+)`), "s"))
		f.setAll("command", find(s, `script = (.*)`), "timeout", text(timeout), "dynamic", has(s, "dynamic = YES"))
		return
	}
	target := find(s, `Dest = \[(.*)\]`)
	if kind != "ping" {
		target += " " + text(number(find(s, `Dest = .*\]:(\d+)`)))
	}
	f.setAll("target", target, "timeout", text(duration(find(s, `Timeout = (\S+)`), "s")),
		"source", find(s, `Bind to = \[(.*)\]`)+find(s, `Bind i/f = (\S+)`), "mark", text(number(find(s, `Mark = (\d+)`))))
	switch kind {
	case "smtp":
		f.set("helo", find(s, `helo = (\S+)`))
	case "dns":
		f.set("record_type", find(s, `Type = (\S+)`)) // Debian's keepalived 2.2.7 dumps an empty name
	case "udp":
		f.setAll("payload", text(number(find(s, `Payload len = (\d+)`))), "reply", text(number(find(s, `Reply data len = (\d+)`))))
	case "http":
		f.set("tls", has(s, "SSL_GET"))
		for i, u := range sections(s, "   Checked url") {
			var codes []spec.StatusRange
			for _, one := range all(u, `(?m)^       (\d\S+)$`) {
				first, last, _ := strings.Cut(one, "-")
				codes = append(codes, spec.StatusRange{First: number(first), Last: number(cmp.Or(last, first))})
			}
			f.addRequest(i, find(u, `url = (\S+)`), cmp.Or(find(u, `Virtual host = (\S+)`), find(s, `Virtualhost = (\S+)`), host), codes)
			match := "regex"
			if strings.Contains(u, "Regex no match") {
				match = "regex_no_match"
			}
			f.addToRequest(i, match, find(u, `Regex = "(.*)"`))
			f.addToRequest(i, "digest", find(u, `digest = (\S+)`))
		}
	}
}

func (f fields) addRequest(i int, path, host string, codes []spec.StatusRange) {
	var passing []string
	for _, r := range codes {
		for code := r.First; code <= r.Last; code++ {
			passing = append(passing, text(code))
		}
	}
	f.addToRequest(i, "path", path)
	f.addToRequest(i, "host", host)
	f.addToRequest(i, "status", sortedSet(passing))
}

func (f fields) addToRequest(i int, field, value string) {
	if value != "" {
		f.addToSet(field, "", text(i)+"="+value)
	}
}
