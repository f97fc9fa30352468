package sim

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// These setups are one ordinary step away from the tutorials, and set none of the attributes that protect them.

func (c *cluster) cutEth1(directors ...*director) {
	for _, d := range directors {
		d.losesEth1.Store(true)
		d.running.Load().links.carrierChanged()
	}
}

func (c *cluster) wantOnlyHolder(want *director) {
	c.t.Helper()
	for _, d := range c.directors {
		if holds := d.holdsClusterVIP(); holds != (d == want) {
			c.t.Errorf("%s holds the VIP: %t", d.name, holds)
		}
	}
}

func TestADirectCableIsNoSinglePointOfFailure(t *testing.T) {
	cabled := proxyPair(`address_options = { "192.0.2.100/24" = { interface = "eth0" } }`, `interface         = "eth0"`, `interface = "eth1"`)

	withCluster(t, 2, cabled, func(c *cluster) {
		c.must(c.d2.Crash())
		c.cutEth1(c.d1)
		if total := c.measure(settleTime); total.outage > 0 {
			t.Errorf("with the backup switched off: %s", total)
		}

		c.must(c.d1.Crash())
		c.must(c.d1.Boot(c.t.Context()))
		time.Sleep(settleTime)
		c.wantOnlyHolder(c.d1)
	})
	withCluster(t, 2, cabled, func(c *cluster) {
		c.cutEth1(c.d1, c.d2)
		if total := c.measure(settleTime); total.outage > 0 {
			t.Errorf("with a broken cable: %s", total)
		}
		c.wantOnlyHolder(c.d1)
	})

	// The backup keeps its carrier, so the link is no cable, and may also lead to the proxy's servers.
	withCluster(t, 2, cabled, func(c *cluster) {
		c.cutEth1(c.d1)
		time.Sleep(5 * time.Second)
		c.wantOnlyHolder(c.d2)
	})
}

func TestAGatewayFollowsItsInnerLink(t *testing.T) {
	const innerAddress = `excluded_addresses = [{ address = "198.51.100.254/24", interface = "eth1" }]`
	gateway := synced(settings("sysctls = { ip_forward = true }"))
	gateway.configuration = strings.Replace(gateway.configuration, "members = {", innerAddress+"\nmembers = {", 1)

	withCluster(t, 2, gateway, func(c *cluster) {
		c.cutEth1(c.d1)
		time.Sleep(settleTime)
		c.wantOnlyHolder(c.d2)
	})
	withCluster(t, 2, gateway, func(c *cluster) {
		c.cutEth1(c.d1, c.d2)
		if total := c.measure(settleTime); total != (cost{}) {
			t.Errorf("with the link down on both: %s", total)
		}
	})

	// A proxy is no gateway, so a backup without that link still replaces a director whose proxy has failed.
	withCluster(t, 2, proxyPair(innerAddress), func(c *cluster) {
		c.cutEth1(c.d2)
		time.Sleep(settleTime)
		stalls(c.d1, true)
		time.Sleep(settleTime)
		c.wantOnlyHolder(c.d2)
	})
}

func TestABalancedVIPLeadsToSSHOnlyOnRequest(t *testing.T) {
	withSynced(t, nil, func(c *cluster) {
		isDroppedOnVIP := func() bool {
			client := &connection{world: c.world, key: memsync.Key{
				Protocol: spec.TCP, Client: netip.AddrPortFrom(model.HostAddress(1), 50000), Virtual: netip.AddrPortFrom(clusterVIP, spec.SSHPort),
			}}
			_, err := client.send(syn)
			return isDropped(err)
		}
		if !isDroppedOnVIP() {
			t.Error("the port is open by default")
		}

		c.must(c.apply("members = {", "accept_mode = true\nmembers = {"))
		if isDroppedOnVIP() {
			t.Error("the port is closed despite accept_mode = true")
		}

		c.must(c.admin.Write(c.service.hcl(2)))
		if result := c.admin.Apply(c.t.Context(), false, func() {}); !isDroppedOnVIP() || !strings.Contains(result.Output, "Closes SSH") {
			t.Errorf("the port is open, or the plan has not announced that it closes: %+v", result)
		}

		c.must(c.apply("#resources", `resource "lvs_virtual_server" "sftp" {
  name              = "sftp"
  address           = "192.0.2.100"
  port              = 22
  forwarding_method = "dr"
}`))
		c.must(c.admin.Write(c.service.hcl(2)))
		if result := c.admin.Apply(c.t.Context(), false, func() {}); !strings.Contains(result.Output, "Closes SSH") {
			t.Errorf("the removal of a virtual server has not announced that the port closes: %+v", result)
		}
	})
}

func TestAStoppingAgentLetsTheProxyFinish(t *testing.T) {
	// HAProxy has its health page on a port of its own.
	haproxy := proxyPair(`
}
resource "lvs_check_script" "process" {
  name    = "process"
  process = "haproxy"`, "{ port = 80 }", "{ port = 8404 }", "{ weight = -60 }", "{}, (lvs_check_script.process.name) = {}")

	withCluster(t, 2, haproxy, func(c *cluster) {
		open := c.openConnections(clusterVIP, 40000)
		h := c.d1.running.Load()
		h.stop()

		for range 10 {
			time.Sleep(time.Second)
			for _, conn := range open {
				c.must(conn.Request())
			}
		}
		c.wantOnlyHolder(c.d2)

		for _, conn := range open {
			conn.Close()
		}
		select {
		case err := <-h.exit:
			c.must(err)
		case <-time.After(3 * time.Second):
			t.Error("the agent outlasts its connections")
		}
		c.must(c.d1.Crash())
	})
}

func TestADirectorCopiesTheDrainsThatItHasMissed(t *testing.T) {
	const first, second = "192.0.2.21:80", "192.0.2.22:80"
	type step func(*cluster)

	request := func(method, server, query string, on ...int) step {
		return func(c *cluster) {
			for _, number := range on {
				path := "/v1/virtual-servers/web/real-servers/" + server + "/drain" + query
				status, body, err := c.directors[number-1].Call(c.t.Context(), model.Admin, method, path, "", nil)
				if err != nil || status >= http.StatusBadRequest {
					c.t.Fatalf("%s %s: %d %s: %v", method, path, status, body, err)
				}
			}
			time.Sleep(5 * time.Second)
		}
	}
	drain := func(server string, on ...int) step { return request(http.MethodPost, server, "?cluster=true", on...) }
	undo := func(server string, on ...int) step { return request(http.MethodDelete, server, "?cluster=true", on...) }
	drainLocally := func(on int) step { return request(http.MethodPost, first, "", on) }

	down := func(c *cluster) { c.must(c.d1.Crash()); time.Sleep(settleTime) }
	up := func(c *cluster) { c.must(c.d1.Boot(c.t.Context())) }
	recreate := func(c *cluster) {
		for _, servers := range []string{`"` + second + `":{}`, `"` + first + `":{},"` + second + `":{}`} {
			const path = "/v1/virtual-servers/web/real-servers"
			status, body, err := c.d1.Call(c.t.Context(), model.Admin, http.MethodPut, path, `{"servers":{`+servers+`}}`, nil)
			if err != nil || status >= http.StatusBadRequest {
				c.t.Fatalf("%s: %d %s: %v", servers, status, body, err)
			}
			time.Sleep(settleTime)
		}
	}
	partnerDown := func(c *cluster) { c.must(c.d2.Crash()) }
	partnerUp := func(c *cluster) { time.Sleep(settleTime); c.must(c.d2.Boot(c.t.Context())) }
	unplug := func(c *cluster) { c.injectFor(c.d1, edit.Unplug, 20*time.Second) }

	for name, tt := range map[string]struct {
		steps []step
		// drained is how many servers d1 has in maintenance at the end.
		drained int
	}{
		"a drain":                 {[]step{down, drain(first, 2), up}, 1},
		"an undo":                 {[]step{drain(first, 1, 2), down, undo(first, 2), up}, 0},
		"the next host's turn":    {[]step{drain(first, 1, 2), down, undo(first, 2), drain(second, 2), up}, 1},
		"it was only unreachable": {[]step{unplug, drain(first, 2)}, 1},
		"a local drain":           {[]step{down, drainLocally(2), up}, 0},
		"its own local drain":     {[]step{undo(first, 1, 2), drainLocally(1), down, up}, 1},
		"one of a deleted server": {[]step{drain(first, 1, 2), partnerDown, recreate, partnerUp}, 0},
		"one of the last server":  {[]step{drain(first, 1, 2), down, drain(second, 2), up}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			withSynced(t, nil, func(c *cluster) {
				for _, step := range tt.steps {
					step(c)
				}
				time.Sleep(time.Minute)

				_, body, err := c.d1.Call(c.t.Context(), model.Admin, http.MethodGet, "/v1/virtual-servers/web", "", nil)
				if got := strings.Count(body, `"maintenance"`); err != nil || got != tt.drained {
					t.Errorf("%d servers are drained, want %d: %v: %s", got, tt.drained, err, body)
				}
			})
		})
	}
}

func TestAFormerHolderRefusesNoStragglerOfAFollower(t *testing.T) {
	withSynced(t, []addition{following}, func(c *cluster) {
		c.must(c.apply("members = {", "drain_timeout = \"5m\"\nmembers = {"))
		straggler := &connection{world: c.world, via: c.d1, key: memsync.Key{
			Protocol: spec.TCP, Client: netip.AddrPortFrom(model.HostAddress(1), 50000), Virtual: netip.AddrPortFrom(clusterVIP, 80),
		}}

		c.call(c.d1, http.MethodPost, "/failover", "")
		if _, err := straggler.send(syn); err != nil {
			t.Error(err)
		}

		time.Sleep(2 * time.Second)
		if table, _ := c.d1.Table(); len(table) > 0 {
			t.Errorf("the backup still has %v", table)
		}
	})
}
