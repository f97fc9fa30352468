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

func TestMeaningIsKeptOrATODO(t *testing.T) {
	t.Parallel()
	const server, vip = "192.0.2.2 80", "192.0.2.1 80"
	for name, tt := range map[string]struct{ text, want, not string }{
		"IPv6 default route":       {routerWith("virtual_routes { default6 dev eth1 }"), `destination = "::/0"`, "TODO"},
		"interface of a route":     {routerWith("virtual_routes { 10.0.0.0/8 dev x }"), `track_interfaces = \{ x = \{} }`, "TODO"},
		"untracked route":          {routerWith("virtual_routes { 10.0.0.0/8 dev x no_track }"), `interface = "x"`, "track_interfaces"},
		"gateway anywhere":         {routerWith("virtual_routes { 10.0.0.0/8 via 198.51.100.1 }"), `TODO \S+ 10.0.0.0/8 via 198.51.100.1: it has no dev`, ""},
		"gateway next to a VIP":    {routerWith("virtual_ipaddress { 198.51.100.9/24 dev x }; virtual_routes { 10.0.0.0/8 via 198.51.100.1 }"), `via = "198.51.100.1", interface = "x"`, "TODO"},
		"address listed twice":     {routerWith("virtual_ipaddress { 192.0.2.1 label eth1:1 }"), `TODO .* listed twice`, ""},
		"custom MAC":               {routerWith("use_vmac v 02:00:00:00:00:07"), `TODO .* MAC address 02:00:00:00:00:07`, ""},
		"untracked own interface":  {routerWith("dont_track_primary"), `TODO \S+ dont_track_primary`, ""},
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
		"retry delay":           {checkedBy(vip, server, "TCP_CHECK { retry 4; delay_before_retry 2 }"), `TODO \S+ delay_before_retry 2: keepalived retries`, ""},
		"default retry delay":   {checkedBy(vip, server, "TCP_CHECK { }"), `TODO .* retries a failed check after 1s`, ""},
		"time with a unit":      {checkedBy(vip, server, "TCP_CHECK { connect_timeout 3s }"), `TODO .* 3 microseconds.* timeout = "3s"`, ""},
		"decimal firewall mark": {checkedBy("fwmark 010", "192.0.2.2", ""), `firewall_mark = 10 `, ""},
		"two status lines":      {requestWith("status_code 204; status_code 301"), `expected_status = \["204", "301"]`, "TODO"},
		"negated match":         {requestWith("regex down; regex_no_match"), `TODO \S+ regex_no_match`, "expected_match"},
		"digest":                {requestWith("digest 0123456789abcdef0123456789abcdef"), `TODO \S+ digest`, ""},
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
		{routerWith("dont_track_primary"), "dont_track_primary: it cannot be checked", true},
		{routerWith("virtual_ipaddress { 192.0.2.1 }"), "listed twice", true},
		{routerWith("virtual_routes { 10.0.0.0/8 via 198.51.100.1 }"), "it has no dev", true},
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
