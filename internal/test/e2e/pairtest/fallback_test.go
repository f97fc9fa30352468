package pairtest

import (
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// The servers serve port 80 throughout. Only their health port, or a director's ability to check it, fails.
func TestClientsAreServedWhileChecksAreWrong(t *testing.T) {
	p := newPair(t)
	stopPrimary, stopBackup := traffic.ServeWeb(t, p.RS1.Host, 8080), traffic.ServeWeb(t, p.RS2.Host, 8080)
	p.configure(t, `,"track_virtual_servers":{"web":{"weight":0}}`)
	for _, d := range p.Directors {
		put(t, d, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"scheduler":"wrr","forwarding_method":"dr",
			"fail_open":{},"health_check":{"interval":"500ms","timeout":"400ms","fall":2,"tcp":{"port":8080}}}`)
		put(t, d, "/v1/virtual-servers/web/real-servers/192.0.2.22:80", `{"weight":3,"backup":true}`)
	}
	servedBy := func(server string, weight1, weight2 int) {
		t.Helper()
		for _, d := range p.Directors {
			wantTable(t, d, weight1, weight2)
		}
		if got, err := traffic.Ask(t.Context(), p.Client, netip.AddrPortFrom(vip.Addr(), 80), 8); err != nil || got[server] != 8 {
			t.Fatalf("responses: %v, %v; want all from %s", got, err, server)
		}
	}
	reports := func(d *director.Director, path, text string) {
		t.Helper()
		lab.Eventually(t, d.Host.Name()+" reports "+text, func() bool { return strings.Contains(d.MustCall(t, http.MethodGet, path, ""), text) })
	}
	onD1 := func(script string) {
		t.Helper()
		if out, err := p.D1.Host.Command(t.Context(), "sh", "-c", script).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	servedBy("rs1", 1, 0)

	t.Log("the primary server fails its check")
	stopPrimary()
	servedBy("rs2", 0, 3)
	reports(p.D1, "/metrics", `lvs_virtual_server_backups_active{virtual_server="web"} 1`)

	t.Log("d1 runs out of ports")
	onD1("echo 1024-65535 >/proc/sys/net/ipv4/ip_local_reserved_ports")
	remote := p.D1.From(p.Client)
	reports(remote, "/v1/snapshot", `"code":"check_cannot_run"`)
	lab.Eventually(t, "each server has missed more rounds than fall", func() bool {
		missed, _ := strconv.Atoi(metric(t, remote, "lvs_check_local_errors_total"))
		return missed >= 6
	})
	servedBy("rs2", 0, 3)
	onD1("echo >/proc/sys/net/ipv4/ip_local_reserved_ports")

	t.Log("only d1 fails open, and yields")
	onD1("ip route add unreachable 192.0.2.22")
	p.wantActive(t, p.D2, p.D1)

	t.Log("both fail open, and the tracker keeps the VIP up")
	stopBackup()
	reports(p.D2, "/metrics", `lvs_virtual_server_failing_open{virtual_server="web"} 1`)
	reports(p.D2, "/v1/vrrp-instances/web", `"effective_priority":1,`)
	servedBy("rs1", 1, 0)
}
