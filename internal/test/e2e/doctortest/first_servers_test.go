package doctortest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// firstServers adds a first server that lacks its VIPs, and one that has them, on the active director and on the backup.
func (p *pair) firstServers(t *testing.T) {
	defer p.settle(t)
	defer serverWithoutAddresses(t, p)()

	for _, c := range []struct {
		on                          *director.Director
		vip, method, server, remedy string
	}{
		{p.D1, "192.0.2.100", "dr", "192.0.2.%d:83", "ip address add 192.0.2.100/32 dev lo"},
		{p.D2, "2001:db8::100", "dr", "[2001:db8::%d]:83", "ip address add 2001:db8::100/128 dev lo"},
		{p.D2, "192.0.2.101", "tunnel", "192.0.2.%d:83", "the tunnel interface is up and has 192.0.2.101/32"},
		{p.D1, "2001:db8::101", "tunnel", "[2001:db8::%d]:83", "the tunnel interface is up and has 2001:db8::101/128"},
	} {
		addFirst := func(number int) string {
			put(t, c.on, "virtual-servers/first", fmt.Sprintf(`{"address":%q,"port":83,"forwarding_method":%q,"drain_timeout":"0s"}`, c.vip, c.method))
			defer c.on.MustCall(t, http.MethodDelete, "/v1/virtual-servers/first?cascade=true", "")

			start := time.Now()
			response := c.on.MustCall(t, http.MethodPut, "/v1/virtual-servers/first/real-servers/"+fmt.Sprintf(c.server, number), `{}`)
			t.Logf("%s to %s: the write of server %d took %s", c.method, c.vip, number, time.Since(start))
			return response
		}

		if got := addFirst(21); !strings.Contains(got, string(spec.WarningServerIgnoresVIP)) || !strings.Contains(got, c.remedy) {
			t.Errorf("%s to %s: the response lacks %q: %s", c.method, c.vip, c.remedy, got)
		}
		if got := addFirst(22); strings.Contains(got, string(spec.WarningServerIgnoresVIP)) {
			t.Errorf("%s to %s: a prepared server has a warning: %s", c.method, c.vip, got)
		}
	}
}

// slowFirstServer lacks its VIP, which is reported only if it responds on its own address within 400 ms. The probe itself
// would wait for 500 ms.
func (p *pair) slowFirstServer(t *testing.T) {
	testmark.Long(t)
	defer p.settle(t)
	defer serverWithoutAddresses(t, p)()

	warnsWithDelay := func(delay string) bool {
		// Only the port of this service is slow, so that ARP and the health checks of the others stay prompt.
		shell(t, p.RS1.Host, `
			tc qdisc add dev eth0 root handle 1: prio bands 4
			tc qdisc add dev eth0 parent 1:4 netem delay `+delay+`
			tc filter add dev eth0 parent 1: protocol ip u32 match ip sport 83 0xffff flowid 1:4`)
		defer shell(t, p.RS1.Host, "tc qdisc del dev eth0 root")

		put(t, p.D1, "virtual-servers/first", `{"address":"192.0.2.100","port":83,"forwarding_method":"dr","drain_timeout":"0s"}`)
		defer p.D1.MustCall(t, http.MethodDelete, "/v1/virtual-servers/first?cascade=true", "")

		response := p.D1.MustCall(t, http.MethodPut, "/v1/virtual-servers/first/real-servers/192.0.2.21:83", `{}`)
		return strings.Contains(response, string(spec.WarningServerIgnoresVIP))
	}

	if !warnsWithDelay("150ms") {
		t.Error("a server that responds after 150 ms has no warning")
	}
	if warnsWithDelay("450ms") {
		t.Error("the write has waited for a server that responds after 450 ms")
	}
}
