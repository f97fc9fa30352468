package keepalived

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// oneLine turns the semicolons of a test's configuration into line ends.
func oneLine(text string) string { return strings.ReplaceAll(text, "; ", "\n") }

func routerWith(lines string) string { return instanceOf("a", 1, oneLine(lines)) }

func scriptWith(lines string) string {
	return oneLine("vrrp_script s { "+lines+" }; ") + routerWith("track_script { s }")
}

func checkedBy(service, server, check string) string {
	return oneLine(fmt.Sprintf("virtual_server %s { delay_loop 10; protocol TCP; lb_kind DR; real_server %s { %s } }; ", service, server, check))
}

func requestWith(lines string) string {
	return checkedBy("192.0.2.1 80", "192.0.2.2 80", "HTTP_GET { retry 0; url { path /; "+lines+" } }")
}

func groupWith(group, first string) string {
	return oneLine("vrrp_script s { script /x; weight 9 }; vrrp_sync_group g { group { a; b }; "+group+" }; ") + routerWith(first) + instanceOf("b", 2, "")
}

func fileWith(own, tracked string) string {
	return oneLine("vrrp_track_file f { file /run/f; "+own+" }; ") + routerWith("track_file { f "+tracked+" }")
}

// hmacKey is a valid key of auth_hmac.
const hmacKey = "lantern-lantern-lantern-lantern-lantern"

func TestMeaningIsKeptOrATODO(t *testing.T) {
	t.Parallel()
	const server, vip = "192.0.2.2 80", "192.0.2.1 80"
	for name, tt := range map[string]struct{ text, want, not string }{
		"IPv6 default route":   {routerWith("virtual_routes { default6 dev eth1 }"), `destination = "::/0"`, "TODO"},
		"interface of a route": {routerWith("virtual_routes { 10.0.0.0/8 dev x }"), `track_interfaces = \{ x = \{} }`, "TODO"},
		"untracked route":      {routerWith("virtual_routes { 10.0.0.0/8 dev x no_track }"), `interface = "x"`, "track_interfaces"},
		"gateway anywhere":     {routerWith("virtual_routes { 10.0.0.0/8 via 198.51.100.1 }"), `via = "198.51.100.1" }`, "TODO"},
		"link-local gateway":   {routerWith("virtual_routes { 2001:db8::/32 via fe80::1 }"), `TODO .* it has no dev`, ""},
		"rules": {
			routerWith("virtual_rules { from 10.0.0.9/8 table 7; fwmark 0x10/0xff iif x lookup main; to 2001:db8::/32 table 7 priority 5 }"),
			`priority = 16384, table = 7, from = "10.0.0.0/8".* priority = 16383 table = 254 family = "ipv4" firewall_mark = 16 firewall_mask = 255 input_interface = "x".* priority = 5, table = 7, to`, "TODO",
		},
		"negated rule": {routerWith("virtual_rules { not from 10.0.0.0/8 table 7 }"), `TODO .* "not" is not supported`, "virtual_rules ="},
		"signed adverts": {
			routerWith("authentication { auth_type PASS; auth_pass a }; auth_hmac { key 2 " + hmacKey + "; key 3 file:/k; active_key 3; mode receive-only }"),
			`"2" = \{ secret_wo = var.a_hmac_key_2 }.* active_key = 3 mode = "receive_only".* contents of /k`, "auth_pass_wo",
		},
		"no active key":           {routerWith("auth_hmac { key 2 " + hmacKey + " }"), `TODO .* names no valid key`, "auth_hmac ="},
		"tracked file":            {fileWith("weight 0", ""), `file = "/run/f".* \(lvs_check_script.f.name\) = \{} .* tracked_files = \["/run/f"]`, "multiplies"},
		"file that means fault":   {fileWith("", "weight 254 reverse"), `\.name\) = \{}`, "multiplies"},
		"file that adds priority": {fileWith("weight 20", ""), `TODO .* multiplies.* weight = -20, inverse = true`, ""},
		"several argument lists": {
			routerWith(`notify_master "/bin/systemctl start a"; notify_backup "/bin/systemctl stop a" b`),
			`user = "root" host_environment = true allow \{ arguments = \["start", "a"] } allow \{ arguments = \["stop", "a"] user = "b" } }`, "write a script",
		},
		"gateway next to a VIP":    {routerWith("virtual_ipaddress { 198.51.100.9/24 dev x }; virtual_routes { 10.0.0.0/8 via 198.51.100.1 }"), `via = "198.51.100.1", interface = "x"`, "TODO"},
		"address listed twice":     {routerWith("virtual_ipaddress { 192.0.2.1 label eth1:1 }"), `TODO .* listed twice`, ""},
		"custom MAC":               {routerWith("use_vmac v 02:00:00:00:00:07"), `TODO .* MAC address 02:00:00:00:00:07`, ""},
		"untracked own interface":  {routerWith("dont_track_primary"), `track_primary_interface = false`, "TODO"},
		"routed unicast peers":     {routerWith("unicast_peer { 198.51.100.1 }"), `unicast_minimum_ttl = 1 `, "TODO"},
		"interval of version 2":    {routerWith("advert_int 2.4"), `advertisement_interval = "2s"`, "TODO"},
		"invalid priority":         {routerWith("state MASTER; priority 150x"), `TODO .* priority = 100`, ""},
		"slow notify script":       {routerWith("notify_master /x"), `killed after 5m.* timeout = "5m"`, ""},
		"password with a comment":  {routerWith("authentication { auth_type PASS; auth_pass ab!cd }"), `TODO .* cuts the password`, ""},
		"comment after a password": {routerWith("authentication { auth_type PASS; auth_pass ab ! cd; }"), `auth_pass_wo`, "TODO"},
		"weight of a group":        {groupWith("track_interface { x weight 60 }", ""), `(track_interfaces = \{ x = \{ weight = 60 } }.*){2}`, "TODO"},
		"weight of one member":     {groupWith("", "track_interface { x weight -60 }"), `TODO .* different weights for x`, ""},
		"weighted script in group": {groupWith("", "track_script { s }"), `TODO .* without sync_group_tracking_weight`, "track_scripts"},
		"script below its use":     {routerWith("track_script { s }") + "vrrp_script s { script /x }", `TODO \S+ s: not tracked`, "track_scripts"},
		"part of a process name":   {scriptWith(`script "pgrep mysql"`), `command = \["/usr/bin/pgrep", "mysql"]`, "process ="},
		"whole process name":       {scriptWith(`script "pgrep -x mysqld"`), `process = "mysqld"`, "TODO"},
		"interpreter":              {scriptWith(`script "/srv/env/python3 /srv/a.py"`), `command = \["/srv/env/python3", "/srv/a.py"].* arguments = \["/srv/a.py"]`, ""},
		"shell with a command":     {scriptWith(`script "/bin/bash -c '[[ -e /a ]] || exit 1'"`), `command = \["/bin/bash", "-c", "\[\[ -e /a ]] \|\| exit 1"]`, ""},
		"timeout of a process":     {scriptWith(`script "killall -0 x"; interval 3; timeout 20`), `interval = "3s"`, "TODO"},
		"timeout of a program":     {scriptWith(`script /x; interval 3; timeout 20`), `TODO .* every 20s instead of every 3s`, ""},
		"check port with DR":       {checkedBy(vip, "192.0.2.2 81", "TCP_CHECK { retry 0 }"), `tcp = \{ port = 81 }`, "TODO"},
		"check port in a group": {
			oneLine("virtual_server_group g { 192.0.2.1 25; 192.0.2.1 587 }; ") + checkedBy("group g", "192.0.2.2", "TCP_CHECK { connect_port 587 }"),
			`port = 25 .* tcp = \{ port = 587 }.* port = 587 .* tcp = \{}`, "",
		},
		"retry delay":                 {checkedBy(vip, server, "TCP_CHECK { retry 4; delay_before_retry 2 }"), `fall = 5 retry_interval = "2s"`, "TODO"},
		"default retry delay":         {checkedBy(vip, server, "TCP_CHECK { }"), `retry_interval = "1s"`, "TODO"},
		"timeout beyond the interval": {checkedBy(vip, server, "TCP_CHECK { retry 0; connect_timeout 15 }"), `interval = "10s" timeout = "15s" fall = 1 retry_interval = "10s"`, "TODO"},
		"two retry delays":            {checkedBy(vip, server, "TCP_CHECK { }; HTTP_GET { url { path / } }"), `TODO .* one retry_interval: 3s`, ""},
		"time with a unit":            {checkedBy(vip, server, "TCP_CHECK { connect_timeout 3s }"), `TODO .* 3 microseconds.* timeout = "3s"`, ""},
		"decimal firewall mark":       {checkedBy("fwmark 010", "192.0.2.2", ""), `firewall_mark = 10 `, ""},
		"two status lines":            {requestWith("status_code 204; status_code 301"), `expected_status = \["204", "301"]`, "TODO"},
		"negated match":               {requestWith("regex down; regex_no_match"), `unexpected_match = "down"`, " expected_match"},
		"digest":                      {requestWith("digest 0123456789ABCDEF0123456789abcdef"), `expected_digest = "(0123456789abcdef){2}"`, "TODO"},
	} {
		text := textOf(convertTexts(t, tt.text))
		if !regexp.MustCompile(tt.want).MatchString(text) || tt.not != "" && strings.Contains(text, tt.not) {
			t.Errorf("%s: want %q, not %q:\n%s", name, tt.want, tt.not, text)
		}
	}
}

func TestPasswordsAppearInNoOutput(t *testing.T) {
	t.Parallel()
	for _, lines := range []string{
		"authentication { auth_type PASS auth_pass lantern }",
		"authentication { auth_type PASS lantern }",
		"authentication { auth_type PASS; auth_pass; lantern }",
		"authentication { auth_type PASS; auth_pass=lantern }",
		"authentication { auth_type PASS; auth_pass a}lantern; ",
		"authentication { auth_type PASS; auth_pass a{lantern; } }",
		"authentication { auth_type PASS; auth_pass a!lantern; }",
		"authentication auth_type PASS auth_pass lantern",
		"track_interface { x auth_pass lantern }",
		"virtual_ipaddress { 192.0.2.9 auth_pass lantern }",
		"auth_hmac { key 1 lantern }",
		"auth_hmac { key 1 " + hmacKey + "; key 1 " + hmacKey + "; active_key 1; mode lantern }",
		"auth_hmac { key " + hmacKey + " }",
	} {
		for _, text := range []string{routerWith(lines), routerWith("") + routerWith(lines)} {
			if output := fmt.Sprintf("%+v", *convertTexts(t, text)); strings.Contains(output, "lantern") {
				t.Errorf("%s:\n%s", lines, output)
			}
		}
	}
}

func TestComparisonReportsWhatItCannotCheck(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		text, want string
		differs    bool
	}{
		{routerWith("down_timer_adverts 5"), "down_timer_adverts 5: it cannot be checked", true},
		{routerWith("virtual_ipaddress { 192.0.2.1 }"), "listed twice", true},
		{routerWith("virtual_routes { 10.0.0.0/8 }"), "it has no dev", true},
		{routerWith("virtual_rules { from 10.0.0.0/8 table 7 }"), "its rules are not checked", false},
		{routerWith("virtual_routes { 10.0.0.0/8 dev x }"), "a failure of x cannot be checked", false},
		{scriptWith(`script "pgrep mysql"`), "a failure of s cannot be checked", false},
	} {
		x, err := expect([]Input{{File: "a.conf"}}, [][]byte{[]byte(tt.text)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		c := x.Compare(Machine{Addresses: map[string][]netip.Prefix{}})
		if c.Differ() != tt.differs || !slices.ContainsFunc(c.Differences, func(r Remark) bool { return strings.Contains(r.String(), tt.want) }) {
			t.Errorf("want %q and a difference %t, got %v", tt.want, tt.differs, c.Differences)
		}
	}
}
