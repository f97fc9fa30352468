package keepalived

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A keepalived backup keeps the service in its IPVS table, so it forwards some connections back.
func TestServiceWhoseServersAreTheDirectorsFollowsTheirInstance(t *testing.T) {
	t.Parallel()
	const text = `
vrrp_instance WEB {
    interface eth0
    virtual_router_id 61
    priority %d
    unicast_src_ip %s
    unicast_peer {
        %s
    }
    virtual_ipaddress {
        192.0.2.100/24
    }
}
virtual_server 192.0.2.100 80 {
    lb_kind %s
    protocol TCP
    real_server %s 80
    real_server 192.0.2.12 80
}
`
	const follows = "follow            = lvs_vrrp_instance.web.name"
	for name, tt := range map[string]struct {
		kind, server string
		want         bool
	}{
		"both directors are servers": {"DR", "192.0.2.11", true},
		"one of them is":             {"TUN", "192.0.2.21", true},
		"the address is rewritten":   {"NAT", "192.0.2.11", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var inputs []Input
			for i, own := range []string{"192.0.2.11", "192.0.2.12"} {
				in := Input{Director: fmt.Sprintf("d%d", i+1), File: filepath.Join(t.TempDir(), "keepalived.conf")}
				other := []string{"192.0.2.12", "192.0.2.11"}[i]
				if err := os.WriteFile(in.File, fmt.Appendf(nil, text, 150-i, own, other, tt.kind, tt.server), 0o600); err != nil {
					t.Fatal(err)
				}
				inputs = append(inputs, in)
			}
			got := converted(t, inputs).Main
			if strings.Contains(got, follows) != tt.want {
				t.Errorf("it follows: want %t:\n%s", tt.want, got)
			}
			// The instance of a service that follows it comes first, and otherwise the servers do.
			if strings.Contains(got, "depends_on") == tt.want {
				t.Errorf("the instance waits for the servers: want %t:\n%s", !tt.want, got)
			}
		})
	}
}
