package examples

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The servers respond on their own addresses throughout: only a packet for the VIP shows these mistakes.
func TestServersThatIgnoreTheVIPGetNoTraffic(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	changeToServersWithoutVIP(t, "false", "through the tunnel", "ip address add 192.0.2.100/32")
}

func TestServersThatFailRequireVIPGetNoTraffic(t *testing.T) {
	testmark.Full(t, "TestServersThatIgnoreTheVIPGetNoTraffic", "pairtest.TestServerThatLosesTheVIPFailsOnBothDirectors")
	t.Parallel()
	changeToServersWithoutVIP(t, "true", "through the ipip tunnel", "no response on the VIP 192.0.2.100:80")
}

// changeToServersWithoutVIP expects these errors for a missing tunnel and a missing VIP.
func changeToServersWithoutVIP(t *testing.T, requireVIP, noTunnel, noVIP string) {
	t.Helper()
	const service = "192.0.2.100:80"
	s := newDeployment(t, "ha-pair-dr", map[string]string{"check_interval": "5s", "check_timeout": "4s", "require_vip": requireVIP})
	web(t, s.Network, "old", "192.0.2.21/24", []uint16{80}, "192.0.2.100")
	web(t, s.Network, "unprepared", "192.0.2.22/24", []uint16{80})
	replacement := web(t, s.Network, "new", "192.0.2.23/24", []uint16{80}, "192.0.2.100")
	s.MustStart(t)
	apply := func(server int, method string) []string {
		return []string{"apply", "-auto-approve", "-var", "forwarding_method=" + method,
			"-var", fmt.Sprintf(`real_servers={ rs = { address = "192.0.2.%d" } }`, server)}
	}
	rejected := func(arguments []string, reason string) {
		t.Helper()
		if output, err := s.tf.Run(t.Context(), arguments...); err == nil || !strings.Contains(strings.Join(strings.Fields(output), " "), reason) {
			t.Fatalf("want an error with %q:\n%s", reason, output)
		}
	}
	servedBy := func(server, staged string) {
		t.Helper()
		if got, err := traffic.Ask(t.Context(), s.Client, netip.MustParseAddrPort(service), 8); err != nil || got[server] != 8 {
			t.Fatalf("responses: %v, %v; want all from %s", got, err, server)
		}
		for _, d := range s.Directors {
			if got, err := d.Metric(t.Context(), `lvs_virtual_server_staged{virtual_server="web"}`); err != nil || got != staged {
				t.Errorf("%s: staged is %s (%v), want %s", d.Host.Name(), got, err, staged)
			}
		}
	}
	s.terraform(t, apply(21, "dr")...)
	s.wantResponses(t, service, "old")

	rejected(apply(21, "tunnel"), noTunnel)
	servedBy("old", "0")

	rejected(apply(22, "dr"), noVIP)
	servedBy("old", "1")
	if _, plan, _ := s.tf.HasChanges(t.Context()); !strings.Contains(plan, "a change is incomplete") {
		t.Errorf("the plan does not show the stage:\n%s", plan)
	}

	s.terraform(t, apply(23, "dr")...)
	servedBy("new", "0")

	output, err := s.tf.Run(t.Context(), append(apply(23, "dr"), "-var", "virtual_address=192.0.2.101/24")...)
	if err != nil || !strings.Contains(output, "Has Not Moved Yet") {
		t.Fatalf("want a warning about the new VIP: %v\n%s", err, output)
	}
	servedBy("new", "1")
	if err := replacement.RealServerDR(netip.MustParseAddr("192.0.2.101")); err != nil {
		t.Fatal(err)
	}
	s.wantResponses(t, "192.0.2.101:80", "new")

	s.tf.Setenv("TF_VAR_real_servers", `{ rs = { address = "192.0.2.23" } }`)
	s.tf.Setenv("TF_VAR_virtual_address", "192.0.2.101/24")
	s.wantSettled(t)
}
