package keepalived

import (
	"strings"
	"testing"
)

func TestGrantHasTheUserThatKeepalivedUses(t *testing.T) {
	t.Parallel()
	const instance = "vrrp_instance a {\ninterface eth0\nvirtual_router_id 1\nvirtual_ipaddress {\n192.0.2.1\n}\nnotify_master /etc/up.sh\n}\n"
	const asRoot = `{ user = "root" arguments = [] host_environment = true }`
	for _, tt := range []struct{ hostUser, globals, want string }{
		{"", "", asRoot},
		{"root", "", asRoot},
		{"keepalived_script", "", `{ user = "keepalived_script" }`},
		{"keepalived_script", "global_defs {\nscript_user root\n}\n", asRoot},
	} {
		result, err := convert([]Input{{File: "keepalived.conf", ScriptUser: tt.hostUser}}, [][]byte{[]byte(tt.globals + instance)}, nil)
		if err != nil {
			t.Fatal(err)
		}
		got := strings.Join(strings.Fields(result.Programs), " ")
		if !strings.Contains(got, tt.want) || strings.Contains(got, "If a director has") != (tt.hostUser == "") {
			t.Errorf("%+v: %s", tt, got)
		}
	}
}

func TestProtectHomeIsNoRemedyForRootsHome(t *testing.T) {
	t.Parallel()
	for program, want := range map[string]bool{"/root/x": false, "/run/user/1000/x": false, "/home/app/x": true} {
		got := textOf(convertTexts(t, instanceOf("web", 51, "notify "+program)))
		if strings.Contains(got, "ProtectHome") != want {
			t.Errorf("%s: want ProtectHome: %t, got %s", program, want, got)
		}
	}
}
