package doctortest

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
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
