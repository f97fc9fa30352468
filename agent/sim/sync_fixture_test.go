package sim

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// syncedHCL has comments that mark where a test adds to it.
const syncedHCL = `
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 61
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]

  # A takeover has to be faster than the simulated client gives up.
  advertisement_interval = "500ms"

  members = {
    d1 = { priority = 150 }
    d2 = { priority = 100 }
    #members
  }
}
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  health_check      = { interval = "2s", timeout = "1s", fall = 2, tcp = {} }
  #service
}
resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  servers = {
    "192.0.2.21:80" = {}
    "192.0.2.22:80" = {}
    #servers
  }
}
#resources
`

// addition is a marker of syncedHCL, and the text to put before it.
type addition struct{ marker, text string }

var (
	thirdMember    = addition{"#members", `d3 = { priority = 90 }`}
	notRecommended = addition{"#service", `recommended = false`}
	following      = addition{"#service", `follow = lvs_vrrp_instance.web.name`}
	persistent     = addition{"#service", `persistence = { timeout = "5m" }`}
	neverOpen      = addition{"#service", `fail_open = { enabled = false }`}
	removing       = addition{"#service", `on_failure = "remove"`}
	fencing        = addition{"#service", "on_failure = \"remove\"\ndrain_timeout = \"0s\""}
	otherFamily    = addition{"#servers", `"[2001:db8::21]:80" = { forwarding_method = "tunnel", weight = 0 }`}

	secondVIP = addition{"#resources", `
resource "lvs_vrrp_instance" "api" {
  name              = "api"
  virtual_router_id = 71
  interface         = "eth0"
  virtual_addresses = ["192.0.2.102/24"]
  members           = { d1 = { priority = 100 }, d2 = { priority = 150 } }

  advertisement_interval = "500ms"
}
resource "lvs_virtual_server" "api" {
  name              = "api"
  address           = "192.0.2.102"
  port              = 80
  forwarding_method = "dr"
}
resource "lvs_real_server_group" "api" {
  virtual_server = lvs_virtual_server.api.name
  servers        = { "192.0.2.21:80" = {}, "192.0.2.22:80" = {} }
}`}
)

const (
	multicastSync = `connection_sync = { interface = "eth0" }`
	expiresOrphan = `sysctls = { expire_nodest_conn = true }`
)

func settings(attributes ...string) addition {
	return addition{"#resources", "resource \"lvs_ipvs_settings\" \"all\" {\n" + strings.Join(attributes, "\n") + "\n}"}
}

// transports has the settings that select each transport of connection sync.
var transports = map[string]string{"derived": "", "explicit": multicastSync}

func synced(additions ...addition) service {
	hcl := syncedHCL
	for _, a := range additions {
		hcl = strings.Replace(hcl, a.marker, a.text+"\n"+a.marker, 1)
	}
	return service{pair: edit.Pair, trio: edit.Trio, configuration: hcl}
}

// withSynced is withCluster for syncedHCL.
func withSynced(t *testing.T, additions []addition, test func(*cluster)) {
	directors := 2
	if slices.Contains(additions, thirdMember) {
		directors = 3
	}
	withCluster(t, directors, synced(additions...), test)
}

// reconfigure applies syncedHCL with other additions.
func (c *cluster) reconfigure(additions ...addition) {
	c.service = synced(additions...)
	c.must(c.apply())
}

// kernelDelay is enough for the master daemon to report a connection.
const kernelDelay = 4 * time.Second

// openConnections returns connections to a VIP that the kernel has had time to report.
func (c *cluster) openConnections(vip netip.Addr, firstPort uint16) (all []*connection) {
	for i := range uint16(4) {
		opened, err := c.Connect(firstPort+i, netip.AddrPortFrom(vip, 80))
		c.must(err)
		all = append(all, opened.(*connection))
	}
	time.Sleep(kernelDelay)
	return all
}

// clients has busy and idle connections.
type clients struct {
	*cluster
	idle []*connection
	done chan struct{}
	busy sync.WaitGroup
}

func (c *cluster) startClients(vip netip.Addr, firstPort uint16) *clients {
	all := &clients{cluster: c, idle: c.openConnections(vip, firstPort), done: make(chan struct{})}
	for _, busy := range c.openConnections(vip, firstPort+100) {
		all.busy.Go(func() {
			for all.use("busy", busy) {
				select {
				case <-all.done:
					return
				case <-c.t.Context().Done():
					return
				case <-time.After(300 * time.Millisecond):
				}
			}
		})
	}
	return all
}

func (c *cluster) use(usage string, open *connection) (works bool) {
	err := open.Request()
	if err != nil {
		c.note(fmt.Sprint("a connection broke: ", open.key.Client, err))
		c.t.Errorf("the %s connection from %s broke: %v", usage, open.key.Client, err)
	}
	return err == nil
}

// expectIntact ends the traffic, and uses the idle connections for the first time.
func (all *clients) expectIntact() {
	close(all.done)
	all.busy.Wait()
	for _, idle := range all.idle {
		all.use("idle", idle)
	}
}

func (c *cluster) expectHolder(want string) {
	c.t.Helper()
	if got := c.holder(); got != want {
		c.t.Errorf("%s is active, want %s", got, want)
	}
}

func (c *cluster) failOver() {
	c.call(c.d1, http.MethodPost, "/failover", "")
	time.Sleep(time.Second)
	c.expectHolder("d2")
}

// awaitHolder returns how long a director has taken to become the only holder.
func (c *cluster) awaitHolder(d *director) time.Duration {
	began := time.Now()
	for c.holder() != d.name {
		if time.Since(began) > 2*time.Minute {
			c.t.Errorf("%s is still active, want %s", c.holder(), d.name)
			break
		}
		time.Sleep(10 * time.Millisecond)
	}
	return time.Since(began)
}

// restartService stops the agent in order, and starts another one on the same kernel.
func (c *cluster) restartService(d *director) {
	h := d.running.Load()
	h.stop()
	c.must(<-h.exit)
	h.bgp.Kill()

	d.sameBoot, d.sameKernel = h.bootID, h.kernel
	c.must(d.Boot(c.t.Context()))
	d.sameBoot, d.sameKernel = "", nil
}

// copies counts the connections that a director's kernel has.
func (d *director) copies(connections []*connection) (n int) {
	for _, c := range connections {
		if _, found := d.running.Load().kernel.connections.Lookup(c.key); found {
			n++
		}
	}
	return n
}

func (c *cluster) expectCopies(when string, d *director, connections []*connection, want int) {
	c.t.Helper()
	if got := d.copies(connections); got != want {
		c.t.Errorf("%s: %s has %d of %d connections, want %d", when, d.name, got, len(connections), want)
	}
}

// runForeignDaemon replaces the sync daemons of a director with keepalived's, or stops that.
func (d *director) runForeignDaemon(runs bool) {
	d.running.Load().kernel.settings.Edit(func(s *ipvs.Settings) {
		if s.Master, s.Backup = nil, nil; runs {
			s.Backup = &ipvs.SyncDaemon{
				State: ipvs.SyncBackup, Interface: "eth0", ID: 61, Group: netip.MustParseAddr("224.0.0.81"), Port: 8848, TTL: 1, MaxLength: 1472,
			}
		}
	})
}

func (c *cluster) status(d *director) spec.Status {
	status, err := read[spec.Status](c.t.Context(), d, "/v1/status")
	c.must(err)
	return status
}

// expectSyncWarnings compares the codes of a director's warnings about connection sync.
func (c *cluster) expectSyncWarnings(d *director, want ...spec.WarningCode) {
	c.t.Helper()
	status := c.status(d)

	var got []spec.WarningCode
	for _, w := range status.WarningDetails {
		if strings.Contains(string(w.Code), "sync") {
			got = append(got, w.Code)
		}
	}
	if !slices.Equal(got, want) || len(status.Drift) > 0 {
		c.t.Errorf("%s has the warnings %+v and the drift %v, want %v and none", d.name, status.WarningDetails, status.Drift, want)
	}
}

var apiVIP = model.HostAddress(102)
