package provider

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/knownvalue"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"
)

func TestFunctionsReturn(t *testing.T) {
	t.Parallel()
	service := func(protocol, address, port, mark, family knownvalue.Check) knownvalue.Check {
		return knownvalue.ObjectExact(map[string]knownvalue.Check{
			"protocol": protocol, "address": address, "port": port, "firewall_mark": mark, "family": family,
		})
	}
	null, text := knownvalue.Null(), knownvalue.StringExact
	var step resource.TestStep
	for call, want := range map[string]knownvalue.Check{
		`virtual_mac(51, "ipv4")`:               text("00:00:5e:00:01:33"),
		`virtual_mac(255, "ipv6")`:              text("00:00:5e:00:02:ff"),
		`active_down_interval(100, "1s", 3)`:    text("3.609375s"),
		`active_down_interval(100, "2s", 2)`:    text("6.609375s"), // the skew of version 2 is a part of a second
		`active_down_interval(255, "100ms", 3)`: text("300.390625ms"),
		`parse_service("tcp:192.0.2.1:80")`: service(text("tcp"), text("192.0.2.1"), knownvalue.Int64Exact(80),
			null, null),
		`parse_service("udp:[2001:DB8::1]:53")`: service(text("udp"), text("2001:db8::1"), knownvalue.Int64Exact(53),
			null, null),
		`parse_service("fwmark:5:ipv6")`: service(null, null, null, knownvalue.Int64Exact(5), text("ipv6")),
		`strict("lvs_virtual_server.health_check.http", { path = "/a", tls = null })`: knownvalue.ObjectExact(
			map[string]knownvalue.Check{"path": text("/a"), "tls": null}),
		`strict("lvs_vrrp_instance.members", { d1 = { priority = 150 }, d2 = {} }).d1.priority`: knownvalue.Int64Exact(150),
	} {
		name := regexp.MustCompile(`\W+`).ReplaceAllString(call, "_")
		step.Config += fmt.Sprintf("output %q {\n  value = provider::lvs::%s\n}\n", name, call)
		step.ConfigStateChecks = append(step.ConfigStateChecks, statecheck.ExpectKnownOutputValue(name, want))
	}
	runSteps(t, step)
}

func TestFunctionsReportWhichArgumentIsWrong(t *testing.T) {
	forksTerraform(t)
	t.Parallel()
	for call, want := range map[string]string{
		`strict("lvs_virtual_server.health_check", { http = { pth = "/" }, fal = 1 })`: "lvs_virtual_server.health_check: " +
			`there is no attribute "fal": use dns, fall, `,
		`strict("lvs_virtual_server.health_check", { http = { pth = "/" } })`: "lvs_virtual_server.health_check.http: " +
			`there is no attribute "pth": use `,
		`strict("lvs_vrrp_instance.members", { d1 = { prio = 150 } })`: `lvs_vrrp_instance.members["d1"]: there is no ` +
			`attribute "prio": use interface, priority, unicast_address`,
		`strict("lvs_vrrp_instance.virtual_routes", [{ to = "0.0.0.0/0" }])`: `virtual_routes[0]: there is no attribute "to"`,
		`strict("lvs_real_server_group.servers", { "192.0.2.1:80" = { w = 1 } })`: `servers["192.0.2.1:80"]: there is no ` +
			`attribute "w"`,
		`strict("lvs_virtual_server.check", {})`: `there is no attribute "check": use additional_ports, address, `,
		`strict("virtual_server.health_check", {})`: `Invalid value for "attribute" parameter: "virtual_server" is not a ` +
			`resource of this provider: use one of lvs_anycast_address, lvs_bgp_peer, lvs_check_script, `,
		`virtual_mac(0, "ipv4")`:              `Invalid value for "virtual_router_id" parameter: 0 is out of range: use 1 to 255`,
		`virtual_mac(256, "ipv4")`:            `Invalid value for "virtual_router_id" parameter: 256 is out of range`,
		`virtual_mac(51, "inet")`:             `Invalid value for "family" parameter: "inet" is not an address family: use ipv4 or ipv6`,
		`active_down_interval(256, "1s", 3)`:  `Invalid value for "priority" parameter: 256 is out of range: use 1 to 255`,
		`active_down_interval(100, "1", 3)`:   `Invalid value for "advertisement_interval" parameter: "1" is not a duration`,
		`active_down_interval(100, "1h", 3)`:  `Invalid value for "advertisement_interval" parameter: 1h0m0s is out of range`,
		`active_down_interval(100, "1s", 4)`:  `Invalid value for "version" parameter: 4 is not a VRRP version: use 2 or 3`,
		`parse_service("tcp:2001:db8::1:80")`: `Invalid value for "service" parameter: "tcp:2001:db8::1:80" is not protocol:address:port`,
	} {
		t.Run(call, func(t *testing.T) {
			t.Parallel()
			runSteps(t,
				resource.TestStep{Config: "output \"it\" {\n  value = provider::lvs::" + call + "\n}\n",
					ExpectError: errorWith(want)})
		})
	}
}
