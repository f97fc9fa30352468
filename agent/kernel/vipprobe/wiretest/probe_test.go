package wiretest

import (
	"context"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

// Nothing else has talked to the server, so the probe has to resolve its MAC.
func TestProbe(t *testing.T) {
	t.Parallel()
	const server, vip = "192.0.2.21", "192.0.2.100"
	for name, test := range map[string]struct {
		onDirector  string // commands for ip
		server, vip string
		port        uint16
		want        string
	}{
		"handshake":             {"", server, vip, 80, ""},
		"echo":                  {"", server, vip, 0, ""},
		"IPv6 handshake":        {"", "2001:db8::21", "2001:db8::100", 80, ""},
		"IPv6 echo":             {"", "2001:db8::21", "2001:db8::100", 0, ""},
		"closed port":           {"", server, vip, 81, "connection refused on the VIP 192.0.2.100:81"},
		"missing VIP":           {"", server, "192.0.2.101", 80, "no response on the VIP 192.0.2.101:80"},
		"missing server":        {"", "192.0.2.22", vip, 80, "no route to host"},
		"director's own":        {"", "192.0.2.11", vip, 80, ""},
		"no route":              {"", "198.51.100.21", vip, 80, ""},
		"server is the gateway": {"route add 198.51.100.21 via " + server, "198.51.100.21", vip, 80, ""},
		"VIP is the source":     {"address add " + vip + " dev eth0\nroute add " + server + " dev eth0 src " + vip, server, vip, 80, ""},
		"wrong static neighbor": {"neigh add " + server + " dev eth0 lladdr 02:00:00:00:00:99", server, vip, 0, "no response on the VIP 192.0.2.100"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			network := lab.Start(t)
			director := network.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
			rs := network.Host(t, "rs1", server+"/24", "2001:db8::21/64")
			for _, address := range []string{vip, "2001:db8::100"} {
				if err := rs.RealServerDR(netip.MustParseAddr(address)); err != nil {
					t.Fatal(err)
				}
			}
			traffic.ServeWeb(t, rs, 80)
			if err := director.IP(t.Context(), test.onDirector); err != nil {
				t.Fatal(err)
			}
			var prober vipprobe.Prober
			defer prober.Close()
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
			defer cancel()
			got := ""
			if err := director.Do(func() error {
				return prober.Probe(ctx, netip.MustParseAddr(test.server), spec.VIPPath{VIP: netip.MustParseAddr(test.vip), Port: test.port})
			}); err != nil {
				got = err.Error()
			}
			if (got == "") != (test.want == "") || !strings.HasSuffix(got, test.want) {
				t.Errorf("got %q, want %q", got, test.want)
			}
		})
	}
}
