package differentialtest

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sections splits a dump at the lines that match. A section ends at the next one, or at a top-level heading.
func sections(dump, start string) (list []string) {
	at := pattern("(?m)^"+start).FindAllStringIndex(dump, -1)
	for i, one := range at {
		end := len(dump)
		if i+1 < len(at) {
			end = at[i+1][0]
		}
		section, _, _ := strings.Cut(dump[one[0]:end], "\n------<")
		list = append(list, section+"\n")
	}
	return list
}

// find returns the first group of the first match, or "".
func find(dump, expression string) string {
	if match := pattern(expression).FindStringSubmatch(dump); match != nil {
		return match[1]
	}
	return ""
}

// all returns the first group of each match.
func all(dump, expression string) (list []string) {
	for _, match := range pattern(expression).FindAllStringSubmatch(dump, -1) {
		list = append(list, match[1])
	}
	return list
}

// entries returns the lines that are indented below a heading.
func entries(dump, heading string) []string {
	return all(find(dump, heading+`.*\n((?:     .*\n)*)`), ` +(.*)\n`)
}

func has(dump, part string) string { return text(strings.Contains(dump, part)) }

func number(digits string) int {
	n, _ := strconv.Atoi(digits) // a missing number is 0
	return n
}

func duration(value, unit string) time.Duration {
	d, _ := time.ParseDuration(value + unit) // a missing time is 0
	return d
}

func prefix(written string) netip.Prefix {
	if a, err := netip.ParseAddr(written); err == nil {
		return netip.PrefixFrom(a, a.BitLen())
	}
	return netip.MustParsePrefix(written)
}

var hookNames = map[string]string{"Generic": "all", "Master": "active", "Backup": "backup", "Fault": "fault", "Stop": "stop"}

func (f fields) addHooks(dump string) {
	for kind, name := range hookNames {
		if command := find(dump, kind+` state transition script = (.*), uid`); command != "" {
			f.addToSet("notify", "", name+"="+command)
		}
	}
}

// addRouting reads the dump of keepalived's VRRP daemon.
func (f facts) addRouting(dump string) {
	owners := map[string]bool{}
	for _, s := range sections(dump, " VRRP Instance = ") {
		name := find(s, `= (\S+)`)
		owners[name] = find(s, `Priority = (\d+)`) == "255"
		f.of(object{owner: name}).addInstance(s, owners[name])
	}
	for _, s := range sections(dump, " VRRP Sync Group = ") {
		f.of(object{owner: find(s, `= (\w+)`)}).addHooks(s)
	}
	// The lists at interfaces and scripts are those that keepalived acts on. The weight 255 means "not tracked".
	track := func(field, name string, trackers []string) {
		for _, one := range trackers {
			instance, weight := find(one, `(\w+),`), number(find(one, `weight (-?\d+)`))
			own := f.of(object{owner: instance})
			if weight != 255 && (weight == 0 || !owners[instance]) && name != f[key{own.object, "interface", ""}] {
				own.setItem(field, name, tracking(max(-253, min(253, weight)), strings.Contains(one, "reverse")))
			}
		}
	}
	for _, s := range sections(dump, " Name = eth") {
		track("track_interface", find(s, `= (\S+)`), entries(find(s, `(?s)^(.*?\n)(?: Name = |$)`), "Tracking VRRP instances"))
	}
	for _, s := range sections(dump, " VRRP Script = ") {
		name, interval := find(s, `= (\S+)`), duration(find(s, `Interval = (\d+)`), "s")
		f.of(object{owner: name}).setAll(hasScript, "true", "script_command", find(s, `Command = (.*)`), "script_interval", text(interval),
			"script_timeout", text(cmp.Or(duration(find(s, `Timeout = (\d+)`), "s"), interval)), "script_rise", find(s, `Rise = (\d+)`), "script_fall", find(s, `Fall = (\d+)`))
		track("track_script", name, entries(s, "Tracking instances :"))
	}
	if on := find(dump, `LVS syncd interface = (\S+)`); on != "" {
		f.of(object{owner: global}).set("sync", strings.Join([]string{on, find(dump, `LVS syncd vrrp instance = (\S+)`), find(dump, `LVS syncd syncid = (\d+)`),
			cmp.Or(find(dump, `LVS syncd mcast port = (\d+)`), "8848"), cmp.Or(find(dump, `LVS syncd mcast ttl = (\d+)`), "1")}, " "))
	}
}

func tracking(weight int, reverse bool) string {
	return "weight " + text(weight) + " reverse " + text(reverse)
}

func (f fields) addInstance(s string, owner bool) {
	on := find(s, `Interface = (?:\S+ vmac on )?(\w+)`)
	interval := duration(find(s, `Advert interval = (\d+) sec`), "s") + duration(find(s, `Advert interval = (\d+) milli`), "ms")
	f.setAll(hasInstance, "true", "interface", on, "version", find(s, `VRRP Version = (\d)`), "router_id", find(s, `Virtual Router ID = (\d+)`),
		"priority", find(s, `Priority = (\d+)`), "advert_int", text(interval), "sync_group", find(s, `Sync group = (\S+)`),
		"preempt", has(s, "Preempt = enabled"), "preempt_delay", text(duration(plain(find(s, `Preempt delay = (\S+)`)), "s")),
		"accept", text(owner || strings.Contains(s, "Accept = enabled")), "authentication", cmp.Or(find(s, `Authentication type = (\w+)`), "none"),
		"garp_delay", text(duration(find(s, `ARP delay = (\d+)`), "s")), "garp_repeat", find(s, `ARP repeat = (\d+)`),
		"garp_refresh", text(duration(find(s, `ARP refresh = (\d+)`), "s")), "garp_refresh_repeat", find(s, `ARP refresh repeat = (\d+)`),
		"virtual_mac", has(s, "Use VMAC, ")+find(s, ` MAC = (\S+)`), "dont_track_primary", has(s, "interface tracking disabled"),
		"down_timer_adverts", find(s, `Down timer adverts = (\d+)`))
	for _, one := range entries(s, "Virtual Rules") {
		f.addDumpedRule(one)
	}
	if strings.Contains(s, "ARP refresh repeat = 0\n") { // a refresh sends nothing
		f.setAll("garp_refresh", "0s", "garp_refresh_repeat", "1")
	}
	f.addHooks(s)
	var advertised []netip.Addr
	vips := entries(s, `Virtual IP \(`)
	for i, one := range append(vips, entries(s, "Virtual IP Excluded")...) {
		p := prefix(find(one, `(\S+)`))
		if i < len(vips) {
			advertised = append(advertised, p.Addr())
		}
		f.addAddress(p, find(one, `dev (?:\S+@)?(\S+)`), find(one, `scope (\S+)`), find(one, `label (\S+)`))
	}
	f.set("advertised", addressList(advertised))
	for _, one := range entries(s, "Virtual Routes") {
		via, dev := find(one, `via inet6? (\S+)`), find(one, ` dev (\S+)`)
		dev = cmp.Or(dev, interfaceOf(via))
		f.addRoute(prefix(find(one, `^\w+ (?:[a-z]+ )?(\S+)`)), find(one, `^\w+ ([a-z]+) `), via, dev, number(find(one, `metric (\d+)`)),
			cmp.Or(number(find(one, `table (\d+)`)), 254), find(one, `(mtu \d+)`))
	}
	if peers := entries(s, "Unicast Peer"); len(peers) > 0 {
		f.setAll("unicast_source", find(s, `src_ip = (\S+) \(from conf`), "unicast_ttl", cmp.Or(find(s, `Unicast TTL = (\d+)`), "255"))
		for _, one := range peers {
			f.addToSet("peers", "", find(one, `(\S+)`))
			f.addToSet("min_ttl", "", text(max(1, number(find(one, `min_ttl (\d+)`)))))
			f.addToSet("max_ttl", "", find(one, `max_ttl (\d+)`))
		}
	}
}

// plain rewrites a number that may have an exponent.
func plain(value string) string {
	n, _ := strconv.ParseFloat(value, 64) // a missing number is 0
	return strconv.FormatFloat(n, 'f', -1, 64)
}

func addressList(addresses []netip.Addr) string {
	list := make([]string, len(addresses))
	for i, a := range addresses {
		list[i] = a.String()
	}
	return sortedSet(list) + " (" + text(len(list)) + ")"
}

// addAddress records an address. The kernel keeps the first label of an address that is added twice.
func (f fields) addAddress(p netip.Prefix, dev, scope, label string) {
	item := p.Addr().String()
	if _, twice := f.facts[key{f.object, "address", item}]; !twice && label != "" {
		f.setItem("label", item, label)
	}
	f.addToSet("address", item, p.String()+" dev "+dev+" scope "+scope)
}

// interfaceOf returns the interface that the kernel finds for a gateway, or "".
func interfaceOf(gateway string) string {
	for name, network := range networks {
		if strings.HasPrefix(gateway, network) {
			return name
		}
	}
	return ""
}

func (f fields) addDumpedRule(line string) {
	r := spec.VirtualRule{
		Family: spec.IPv4, Priority: number(find(line, `priority (\d+)`)), Table: number(find(line, `lookup (\d+)`)),
		InputInterface: find(line, `iif (\S+)`), OutputInterface: find(line, `oif (\S+)`),
	}
	for word, p := range map[string]*netip.Prefix{"from": &r.From, "to": &r.To} {
		if written := find(line, `\b`+word+` (\d\S*)`); written != "" {
			*p = prefix(written)
			r.Family = spec.FamilyOf(p.Addr())
		}
	}
	if _, mark, marked := strings.Cut(line, "fwmark "); marked {
		r.FirewallMask = math.MaxUint32
		_, _ = fmt.Sscanf(mark, "0x%x/0x%x", &r.FirewallMark, &r.FirewallMask) // the mask is optional
	}
	f.addRule(r)
}

func (f fields) addRule(r spec.VirtualRule) { f.addToSet("rule", "", fmt.Sprintf("%+v", r)) }

func (f fields) addRoute(to netip.Prefix, kind, via, dev string, metric, table int, more string) {
	item := to.Addr().String()
	if to.Bits() == 0 {
		item = ""
	}
	f.addToSet("route", item, strings.Join([]string{kind, to.String(), "via", via, "dev", dev, "metric", text(metric), "table", text(table), more}, " "))
}
