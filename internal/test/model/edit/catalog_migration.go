package edit

import (
	"slices"
	"strconv"
	"strings"
)

// Address mappings for readdress. Hosts 21 and 22 are the blue servers, 23 and 24 the green ones; 31 to 34 do not exist.
var (
	otherColor = strings.NewReplacer(".21", ".23", ".22", ".24", ".23", ".21", ".24", ".22")
	noHost     = strings.NewReplacer(".21", ".31", ".22", ".32", ".23", ".33", ".24", ".34")
)

// migrationEdits declares the edits that change several resources in one apply.
func migrationEdits(all scope) {
	s := all.and(family("migration"))
	destroyFirst, createFirst := given(`/local.create_before_destroy=`), given(`/local.create_before_destroy=true`)
	for _, variant := range []scope{
		s.and(destroyFirst),
		s.and(ungrouped, destroyFirst, tagged("new-keys"), does(Config.rekey)),
		s.and(ungrouped, createFirst, tagged("create-first")),
		s.and(ungrouped, createFirst, tagged("new-keys,create-first"), does(Config.rekey)),
	} {
		variant.add(Right, "new-servers", readdress(otherColor))
		variant.add(Mistake, "dead-servers", prepared(Config.resetChecks), readdress(noHost))
		variant.add(Right, "new-check-and-servers", prepared(Config.resetChecks), prepared(Config.checkColor),
			readdress(otherColor), does(Config.checkColor))
		variant.add(Right, "new-port", generates(service+".port"), when(isPlainDR), does(toggle("local.port", "80", "8080")))
	}
	s.add(Mistake, "closed-port", when(isPlainDR), prepared(Config.resetChecks), with(`/local.port=81`))
	s.add(Right, "new-keys", ungrouped, does(Config.rekey))
	s.add(Right, "new-vip", generates(service+".address"), onVRRP, does(toggle("local.vip", `"192.0.2.100"`, `"192.0.2.101"`)))
	// The same apply may be about to configure the servers, so the directors keep the old VIP serving and only warn.
	s.add(Slip, "vip-that-servers-lack", onVRRP, when(isPlainDR), with(`/local.vip="192.0.2.104"`))
	s.add(Mistake, "vip-of-a-server", when(isPlainDR), does(func(c Config) {
		c.set("local.vip", strconv.Quote(c.webServers()[0].Address.Addr().String()))
	}))
	s.add(Right, "new-anycast-vip", on(Anycast), does(toggle("local.vip", `"203.0.113.100"`, `"203.0.113.101"`)))
	s.add(Right, "into-group", ungrouped, with(`/real_server_group.web.virtual_server=lvs_virtual_server.web.name`))
	s.add(Right, "out-of-group", when(Config.grouped), with(`/real_server_group.web=`))
	s.in("real_server").add(Right, "blue-green", prepared(func(c Config) {
		c.set("real_server", "")
		for i, label := range []string{"a", "b", "c", "d"} {
			c.addServer(label, 21+i)
		}
	}), given(`c.weight=0; d.weight=0`), with(`a.weight=0; b.weight=0; c.weight=1; d.weight=1`))
}

// readdress gives all real servers new addresses.
func readdress(mapping *strings.Replacer) option {
	return does(func(c Config) {
		for _, server := range c.resources("real_server") {
			c.set(server+".address", mapping.Replace(c.values[server+".address"]))
		}
	})
}

// rekey gives all real servers new for_each keys.
func (c Config) rekey() {
	for _, server := range slices.Backward(c.resources("real_server")) {
		c.move(server, server+"x")
	}
}

// checkColor sets a health check that passes only on servers of the first server's color.
func (c Config) checkColor() {
	c.set(service+".health_check.http.path", strconv.Quote(c.colorPath(c.resources("real_server")[0])))
}

func (c Config) colorPath(server string) string {
	if c.get(server+".address") <= "192.0.2.22" {
		return "/blue"
	}
	return "/green"
}
