package sim

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

const (
	// settleTime is enough for all directors to notice a condition, and for the comparisons after an election to end.
	settleTime = 15 * time.Second
	// moveTime is enough for an election and a yield after it. With settleTime, it stays below evacuationTimeout.
	moveTime = 25 * time.Second
)

var clusterVIP = model.HostAddress(100)

// instanceHCL takes the members and the tracker of the service. Only the weight of "preferred" changes the order of the members.
const instanceHCL = `
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 61
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  members           = { %s }
  yield_on          = ["service", "network", "superseded"]
  drain_timeout     = "5m"
  track_scripts = {
    (lvs_check_script.required.name)  = { proves_service = false }
    (lvs_check_script.preferred.name) = { weight = -100, proves_service = false }
    (lvs_check_script.exporter.name)  = { weight = -5 }
    %s
  }
}`

const scriptHCL = `
resource "lvs_check_script" "%[1]s" {
  name     = "%[1]s"
  interval = "2s"
  fall     = 2
  %[2]s
}`

const balancerHCL = `
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  health_check      = { interval = "2s", timeout = "1s", fall = 2, tcp = {} }
}
resource "lvs_real_server" "web" {
  virtual_server = lvs_virtual_server.web.name
  address        = "192.0.2.21"
  port           = 80
}
resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth0" }
}`

// service is what the clients of the VIP use.
type service struct {
	pair, trio         edit.Topology
	resources, tracker string
	outage             edit.FaultKind
	// configuration, if set, replaces the common one.
	configuration string
}

var (
	balancer = service{pair: edit.Pair, trio: edit.Trio, outage: edit.CutOff, resources: balancerHCL}
	// The weight of a proxy is too small to move the VIP, so that the holder has to yield.
	proxy = service{
		pair: edit.Proxy, trio: edit.ProxyTrio, outage: edit.ProxyDies,
		resources: fmt.Sprintf(scriptHCL, "proxy", `tcp = { port = 80 }`),
		tracker:   `(lvs_check_script.proxy.name) = { weight = -4, proves_service = true }`,
	}
	// All MySQL servers are writable, and replicate from each other.
	mySQL = service{
		pair: edit.Proxy, trio: edit.ProxyTrio, outage: edit.ProxyDies,
		resources: fmt.Sprintf(scriptHCL, "mysql", `mysql = { port = 3306, role = "writable", user = "monitor", password_wo = "secret", password_wo_version = 1 }`),
		tracker:   `(lvs_check_script.mysql.name) = {}`,
	}
	// Only the Redis server of d1 is a primary.
	redis = service{
		pair: edit.Database, trio: edit.DatabaseTrio,
		resources: fmt.Sprintf(scriptHCL, "redis", `redis = { port = 6379, role = "primary", password_wo = "secret", password_wo_version = 1 }`),
		tracker:   `(lvs_check_script.redis.name) = {}`,
	}
)

func (s service) hcl(directors int) string {
	if s.configuration != "" {
		return s.configuration
	}

	members := []string{"d1 = { priority = 150 }", "d2 = { priority = 100 }", "d3 = { priority = 90 }"}
	hcl := s.resources + fmt.Sprintf(instanceHCL, strings.Join(members[:directors], ", "), s.tracker)
	for _, name := range []string{"required", "preferred", "exporter"} {
		hcl += fmt.Sprintf(scriptHCL, name, `command = ["/run/scripts/test", "!", "-e", "/run/`+name+`"]`)
	}
	return hcl
}

// cluster is a world with one VIP, which a test drives without the model's oracle.
type cluster struct {
	*world
	t       *testing.T
	d1, d2  *director
	service service
}

// withCluster runs a test on a healthy cluster. With -logs, it keeps the log of a failure.
func withCluster(t *testing.T, directors int, s service, test func(*cluster)) {
	layout := edit.Layout{Topology: s.pair, Parallelism: 10}
	if directors == 3 {
		layout.Topology = s.trio
	}

	var log lab.LogBuffer
	t.Cleanup(func() {
		if t.Failed() && *logs != "" {
			file := filepath.Join(*logs, strings.ReplaceAll(t.Name(), "/", "_")+".log")
			t.Log(file, os.WriteFile(file, []byte(log.String()), 0o600))
		}
	})

	defer watchClock(t.Name())()
	synctest.Test(t, func(t *testing.T) {
		err := inWorld(t.Context(), 1, layout, memoryDisk(), &log, func(_ context.Context, w *world) error {
			c := &cluster{world: w, t: t, d1: w.directors[0], d2: w.directors[1], service: s}
			c.start()
			test(c)
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	})
}

func (c *cluster) start() {
	for _, d := range c.directors {
		c.runMySQL(d, "Yes", binlogEnd)
	}

	c.admin.Setenv("LVS_ON_UNREACHABLE", "warn")
	c.must(c.apply())
	time.Sleep(settleTime)
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

// apply applies the service's configuration, with pairs of old and new text.
func (c *cluster) apply(replacements ...string) error {
	c.must(c.admin.Write(strings.NewReplacer(replacements...).Replace(c.service.hcl(len(c.directors)))))
	result := c.admin.Apply(c.t.Context(), false, func() {})
	c.note(fmt.Sprintln("end of the apply:", result.Err, result.Output))
	return result.Err
}

// request sends a request about the VRRP instance.
func (c *cluster) request(d *director, method, suffix, body string) (string, error) {
	status, response, err := d.Call(c.t.Context(), model.Admin, method, "/v1/vrrp-instances/web"+suffix, body, nil)
	c.must(err)
	c.note(fmt.Sprintf("%s %s on %s: %d %s", method, suffix, d.name, status, response))

	if status >= http.StatusBadRequest {
		return "", fmt.Errorf("%s %s on %s: %s", method, suffix, d.name, response)
	}
	return response, nil
}

// call is a request that has to succeed.
func (c *cluster) call(d *director, method, suffix, body string) string {
	response, err := c.request(d, method, suffix, body)
	c.must(err)
	return response
}

func (c *cluster) inject(d *director, fault edit.FaultKind) { c.must(d.SetFault(fault, true)) }

func (*cluster) failScript(d *director, name string) { d.files.Store("/run/"+name, true) }

// connectClient opens a connection that stays idle.
func (c *cluster) connectClient() {
	_, err := c.Connect(40000+uint16(time.Now().Second()), netip.AddrPortFrom(clusterVIP, 80))
	c.must(err)
}

func (c *cluster) leaveClientOnBackup() {
	c.call(c.d1, http.MethodPost, "/failover", "")
	c.connectClient()
	c.call(c.d1, http.MethodDelete, "/failover", "")
	time.Sleep(settleTime)
}

func (c *cluster) applyWithoutBackup() {
	c.must(c.d2.stop())
	c.must(c.apply("/run/exporter", "/run/new-exporter"))
	c.must(c.d2.Boot(c.t.Context()))
}

func (c *cluster) holdBackup() {
	var instance struct {
		Spec json.RawMessage `json:"spec"`
	}
	c.must(json.Unmarshal([]byte(c.call(c.d2, http.MethodGet, "", "")), &instance))
	c.call(c.d2, http.MethodPut, "?hold=10m", string(instance.Spec))
}

// binlogEnd is how far each MySQL server has written its binary log.
const binlogEnd = 1000

// runMySQL sets whether a server applies the binary logs of the others, and how far it has come.
func (c *cluster) runMySQL(d *director, applies string, position int) {
	id := func(d *director) string { return strconv.Itoa(int(d.number)) }

	sources := [][]string{{"Source_Server_Id", "Replica_IO_Running", "Replica_SQL_Running", "Relay_Source_Log_File", "Exec_Source_Log_Pos"}}
	for _, source := range c.directors {
		if source != d {
			sources = append(sources, []string{id(source), "Yes", applies, "binlog.1", strconv.Itoa(position)})
		}
	}

	d.mySQL.Store(&backend.Database{MySQLTables: map[string][][]string{
		"SHOW GLOBAL VARIABLES":  {{"Variable_name", "Value"}, {"version", "8.4.0"}, {"server_id", id(d)}},
		"SHOW BINARY LOG STATUS": {{"File", "Position"}, {"binlog.1", strconv.Itoa(binlogEnd)}},
		"SHOW REPLICA STATUS":    sources,
	}})
}

func (d *director) holdsClusterVIP() bool {
	holds, _ := d.Holds(clusterVIP) // only a real host can fail to tell
	return holds
}

// holder returns a name, "none", or several names such as "d1+d2".
func (c *cluster) holder() string {
	var names []string
	for _, d := range c.directors {
		if d.holdsClusterVIP() {
			names = append(names, d.name)
		}
	}
	return cmp.Or(strings.Join(names, "+"), "none")
}

// followVIP returns the directors that take the VIP after d1 while an action runs, in their order.
func (c *cluster) followVIP(action func()) []string {
	ctx, stop := context.WithCancel(c.t.Context())
	result := make(chan []string, 1)

	go func() {
		var route []string
		for held := map[*director]bool{c.d1: true}; pause(ctx, 10*time.Millisecond) == nil; {
			for _, d := range c.directors {
				holds := d.holdsClusterVIP()
				if holds && !held[d] {
					route = append(route, d.name)
				}
				held[d] = holds
			}
		}
		result <- route
	}()

	c.note("the move begins")
	action()
	stop()
	return <-result
}
