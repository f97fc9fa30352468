package keepalived

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// director is the parsed configuration of one director.
type director struct {
	remarks   // not specific to an object
	name      string
	globals   *globals
	instances []*instance
	groups    []*syncGroup
	scripts   []*script
	services  []*service
	addresses []*addressGroup
	file      string
	tree      tree
	// passwords has those of all its statements.
	passwords scriptPasswords

	groupNames  set[string]
	scriptIndex scriptIndex
}

// addressGroup is a virtual_server_group.
type addressGroup struct {
	name      string
	at        *statement
	endpoints []endpoint
	used      bool
}

// script is a vrrp_script, vrrp_track_process or track_file, or what a MISC_CHECK runs.
type script struct {
	remarks
	uses
	spec.CheckScript
	name    string // as in the file
	at      *statement
	weight  int
	inverse bool
	// shell is a command line that needs a shell. Such a script is omitted.
	shell   string
	limited bool
	// replaced has the command that a built-in check replaces.
	replaced uses
	// ownTimeout is the time limit of a command that a built-in check replaces, or 0.
	ownTimeout spec.Duration
	tracked    bool
	// user is the statement that sets the script's user.
	user *statement
}

// syncGroup is a vrrp_sync_group. Each member gets its trackers, and the first one its hooks.
type syncGroup struct {
	instance
	members []string
	// instances are the members that exist, and shared the trackers that apply to each.
	instances []*instance
	shared    []tracker
	// weighted is set if members may track scripts with a weight.
	weighted bool
}

// endpoint is one line of a virtual_server_group: an address and port, or a firewall mark.
type endpoint struct {
	address netip.Addr
	port    int
	mark    int64
	family  spec.Family
	at      *statement
}

// roots returns keepalived's top-level keywords.
func roots(all *index) vocabulary[*director] {
	type word = keyword[*director]
	checks := checkKinds(all)
	servers := serverWords(all, checks)
	services := serviceWords(all, servers)
	instances := instanceWords(all)
	global := globalWords(all)
	scripts := scriptWords(all)
	processes := processWords(all)
	groups := groupWords(all, instances)

	return words(all, "the outermost level",
		word{name: "global_defs", take: func(d *director, s *statement) { global.read(all, d.globals, s.body) }},
		word{name: "vrrp_instance", take: func(d *director, s *statement) {
			if len(d.instances) > maxInstances {
				return // the file is rejected
			}
			if twice := slices.ContainsFunc(d.instances, func(v *instance) bool { return v.name == s.word(1) }); twice || len(s.words) != 2 {
				d.omit(s, "keepalived ignores it: an instance needs one unique name")
				return
			}
			v := newInstance(d, s)
			instances.read(all, v, s.body)
			d.instances = append(d.instances, v)
		}},
		word{name: "vrrp_sync_group", take: func(d *director, s *statement) {
			if len(s.words) != 2 || !d.groupNames.add(s.word(1)) {
				d.omit(s, "keepalived ignores it: a sync group needs one unique name")
				return
			}
			g := &syncGroup{instance: *newInstance(d, s)}
			groups.read(all, g, s.body)
			d.groups = append(d.groups, g)
		}},
		word{name: "vrrp_script", take: func(d *director, s *statement) {
			v := newScript(s)
			scripts.read(all, v, s.body)
			d.scripts = append(d.scripts, v)
		}},
		word{name: "vrrp_track_process", take: func(d *director, s *statement) {
			v := newScript(s)
			processes.read(all, v, s.body)
			d.scripts = append(d.scripts, v)
		}},
		word{name: "virtual_server_group", take: func(d *director, s *statement) {
			d.addresses = append(d.addresses, &addressGroup{name: s.word(1), at: s, endpoints: readEndpoints(d, s)})
		}},
		word{name: "virtual_server", take: func(d *director, s *statement) {
			v := &service{VirtualServer: spec.DefaultVirtualServer(), at: s, weight: 1}
			v.Protocol = spec.UDP
			if !readIdentity(d, v) {
				return
			}
			services.read(all, v, s.body)
			d.services = append(d.services, v)
		}},
		word{name: "static_ipaddress", lost: "static addresses belong in the host's network configuration"},
		word{name: "static_routes", lost: "static routes belong in the host's network configuration"},
		word{name: "static_rules", lost: "static rules belong in the host's network configuration"},
		word{name: "track_group", idle: notNeeded},
		trackedFileWord(all),
		word{name: "bfd_instance", lost: "track a check script that queries the BFD daemon"},
		word{name: "garp_group", lost: "set garp = { rate = N } on each instance"},
		word{name: "interface_up_down_delays", lost: "an interface without carrier cannot send adverts: an instance fails over immediately"},
		word{name: "linkbeat_interfaces", idle: "the kernel reports the carrier"},
		word{name: "linkbeat_use_polling", idle: "the kernel reports the carrier"},
		word{name: "SSL", lost: "set client_cert_pem and client_key_pem_wo in the tls of a check"},
		word{name: "net_namespace", lost: "start lvs-agent in that network namespace: NetworkNamespacePath= of its service"},
		word{name: "net_namespace_ipvs", lost: "start lvs-agent in that network namespace: NetworkNamespacePath= of its service"},
		word{name: "namespace_with_ipsets", idle: notNeeded},
		word{name: "use_pid_dir", idle: notNeeded},
		word{name: "instance", idle: notNeeded},
		word{name: "child_wait_time", idle: notNeeded},
	)
}

// groupWords returns the keywords of a sync group. Its track and notify keywords are the same as an instance's.
func groupWords(all *index, instances vocabulary[*instance]) vocabulary[*syncGroup] {
	type word = keyword[*syncGroup]
	list := []word{
		{name: "group", take: once(func(g *syncGroup) bool { return g.members != nil }, func(g *syncGroup, s *statement) {
			for _, one := range s.body {
				g.members = append(g.members, one.words...)
			}
		})},
		{name: "sync_group_tracking_weight", also: []string{"global_tracking"}, take: func(g *syncGroup, s *statement) {
			g.weighted = true
			g.idle(s, "the weights of members always count")
		}},
	}

	for _, name := range []string{"track_interface", "track_script", "track_process", "track_file", "track_bfd", "smtp_alert", "notify_priority_changes",
		"notify", "notify_master", "notify_backup", "notify_fault", "notify_stop"} {
		list = append(list, word{name: name, take: func(g *syncGroup, s *statement) { instances.read(all, &g.instance, []*statement{s}) }})
	}
	return words(all, "vrrp_sync_group", list...)
}

// readIdentity parses the arguments of virtual_server: an address and port, a firewall mark or a group.
func readIdentity(d *director, v *service) bool {
	first, second := v.at.word(1), v.at.word(2)
	switch first {
	case "group":
		v.group = second
		return true
	case "fwmark":
		n, ok := markOf(v, v.at, second)
		if !ok {
			d.omit(v.at, "omitted: a firewall mark is a decimal number above 0")
			return false
		}
		v.FirewallMark = n
		return true
	}

	a, err := netip.ParseAddr(first)
	port, ok := portOf(v, v.at, second)
	if err != nil || !ok {
		d.omit(v.at, "omitted: a virtual server has an IP address and a port")
		return false
	}
	v.Address = a.Unmap()
	v.Port = port
	v.Family = spec.FamilyOf(a.Unmap())
	return true
}

// maxRange is how many addresses one line of a virtual_server_group can expand to.
const maxRange = 256

// readEndpoints reads a virtual_server_group, in which 192.0.2.1-5 80 is five addresses.
func readEndpoints(d *director, s *statement) []endpoint {
	var list []endpoint
	for _, one := range s.body {
		e := endpoint{at: one}
		if one.words[0] == "fwmark" {
			n, ok := markOf(d, one, one.word(1))
			family, known := map[string]spec.Family{"": "", "inet": spec.IPv4, "inet6": spec.IPv6}[one.word(2)]
			if !ok || !known {
				d.todo(one, "omitted: a firewall mark is a decimal number above 0, optionally followed by inet or inet6")
				continue
			}
			e.mark, e.family = n, family
			list = append(list, e)
			continue
		}

		port, ok := portOf(d, one, one.word(1))
		addresses, err := addressRange(one.words[0])
		if err != nil || !ok || len(addresses) == 0 {
			d.todo(one, "omitted: it is not a valid address or range with a port, or has more than %d addresses", maxRange)
			continue
		}
		for _, a := range addresses {
			e.address, e.port = a, port
			list = append(list, e)
		}
	}
	return list
}

// addressRange reads 192.0.2.1, 192.0.2.1-5, 192.0.2.1-192.0.2.5 and 192.0.2.0/29.
func addressRange(text string) ([]netip.Addr, error) {
	if p, err := netip.ParsePrefix(text); err == nil {
		if p != p.Masked() {
			return nil, fmt.Errorf("%s has host bits", text)
		}
		return addressesFrom(p.Addr(), p.Contains, text)
	}

	first, last, isRange := strings.Cut(text, "-")
	from, err := netip.ParseAddr(first)
	if err != nil || !isRange {
		return []netip.Addr{from.Unmap()}, err
	}
	from = from.Unmap()

	to, err := netip.ParseAddr(last)
	if err != nil {
		separator, base := ".", 10
		if from.Is6() {
			separator, base = ":", 16
		}
		if _, err := strconv.ParseUint(last, base, 16); err != nil {
			return nil, fmt.Errorf("%q is not a valid end of a range: %w", last, err)
		}
		to, err = netip.ParseAddr(first[:strings.LastIndex(first, separator)+1] + last)
		if err != nil || to == from {
			return nil, fmt.Errorf("%q is not a valid end of a range", last)
		}
	}

	return addressesFrom(from, func(a netip.Addr) bool { return a.IsValid() && a.Compare(to) <= 0 }, text)
}

// addressesFrom returns the consecutive addresses of the range that text describes.
func addressesFrom(first netip.Addr, inRange func(netip.Addr) bool, text string) ([]netip.Addr, error) {
	var all []netip.Addr
	for a := first; inRange(a); a = a.Next() {
		all = append(all, a)
		if len(all) > maxRange {
			return nil, fmt.Errorf("%s has too many addresses", text)
		}
	}
	return all, nil
}
