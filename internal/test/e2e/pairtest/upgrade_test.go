package pairtest

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// An agent that takes over in an upgrade writes nothing to the kernel. The table keeps a server that is down and one that
// drains, and connections and sync daemons survive.
func TestUpgradeChangesNothingInTheKernel(t *testing.T) {
	testmark.Long(t)
	const connections, upgrades = 50, 3
	p := newPair(t)
	serveEcho(t, p.RS1.Host)
	serveEcho(t, p.RS2.Host)
	put(t, p.D1, "/v1/vrrp-instances/web",
		fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","virtual_addresses":[%q]}`, vip))
	put(t, p.D1, "/v1/ipvs-settings", `{"connection_sync":{"interface":"eth0","sync_id":7}}`)
	put(t, p.D1, "/v1/virtual-servers/echo",
		`{"address":"192.0.2.100","port":7,"scheduler":"rr","forwarding_method":"dr","initial_state":"up",
		"drain_timeout":"10m","health_check":{"interval":"500ms","timeout":"400ms","fall":2,"tcp":{}}}`)
	for _, address := range []string{"192.0.2.21:7", "192.0.2.22:7", "192.0.2.23:7"} { // the last one is unreachable
		put(t, p.D1, serverPath(address), `{"weight":1}`)
	}
	lab.Eventually(t, "d1 holds the VIP", func() bool { return holds(t, p.D1) })
	lab.Eventually(t, "the dead server is out", func() bool {
		return strings.Contains(table(t, p.D1), "192.0.2.23:7 -g -w 0\n")
	})
	clients := connect(t, p.Client, connections)
	remove(t, p.D1, "192.0.2.22:7")
	daemons := func() string {
		text, err := p.D1.Host.Output(t.Context(), "ipvsadm", "--list", "--daemon")
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	lab.Eventually(t, "one drains", func() bool { return strings.Contains(table(t, p.D1), "192.0.2.22:7 -g -w 0\n") })
	before, sync, pid := table(t, p.D1), daemons(), p.D1.PID()
	for range upgrades {
		upgrade(t, p.D1)
		if diff := cmp.Diff(before+sync, table(t, p.D1)+daemons()); diff != "" {
			t.Fatalf("the kernel has something else (-before +after):\n%s", diff)
		}
		if got := metric(t, p.D1, writesMetric); got != "0" {
			t.Errorf("the agent that took over wrote %s times", got)
		}
	}
	if p.D1.PID() == pid {
		t.Error("the upgrade left the same process running")
	}
	wantResponses(t, clients)
	clients.Close()
	lab.Eventually(t, "the server is drained and gone", func() bool {
		return !strings.Contains(table(t, p.D1), "192.0.2.22:7")
	})
	if err := p.D1.Stop(); err != nil {
		t.Error(err)
	}
	if holds(t, p.D1) {
		t.Error("the agent stopped and kept the VIP")
	}
}

func upgrade(t *testing.T, d *director.Director) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := d.Upgrade(ctx); err != nil {
		t.Fatal(err)
	}
}
