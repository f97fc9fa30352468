package edit

import (
	"fmt"
	"slices"
)

// Topology is an arrangement of directors.
type Topology string

// The topologies.
const (
	Single       Topology = "single"        // one director
	Pair         Topology = "pair"          // d1 is active, d2 is its backup
	MasterMaster Topology = "master-master" // each of two directors is active for one VIP
	Anycast      Topology = "anycast"       // three directors behind two routers
	Trio         Topology = "trio"          // d1 is active, d2 and d3 are its backups
	Proxy        Topology = "proxy"         // a pair without virtual servers, whose VIP follows a web server on the directors

	ProxyTrio    Topology = "proxy-trio"    // Proxy with three directors
	Database     Topology = "database"      // a pair whose VIP follows the primary among the databases on the directors
	DatabaseTrio Topology = "database-trio" // Database with three directors
)

// Topologies lists the topologies of both sites, the slowest first.
var Topologies = []Topology{Anycast, Trio, MasterMaster, Pair, Proxy, Single}

// SimulatedTopologies adds those that exist for the partial failures, which only the simulation has.
var SimulatedTopologies = slices.Concat(Topologies, []Topology{ProxyTrio, Database, DatabaseTrio})

// HasDatabases reports whether each director runs a database.
func (t Topology) HasDatabases() bool { return t == Database || t == DatabaseTrio }

// ServesLocally reports whether the directors run the service themselves, without IPVS.
func (t Topology) ServesLocally() bool { return t == Proxy || t == ProxyTrio || t.HasDatabases() }

// Directors returns the names of the topology's directors.
func (t Topology) Directors() []string {
	switch t {
	case Single:
		return []string{"d1"}
	case Anycast, Trio, ProxyTrio, DatabaseTrio:
		return []string{"d1", "d2", "d3"}
	}
	return []string{"d1", "d2"}
}

// Layout is the starting point of a sequence.
type Layout struct {
	Topology Topology
	// Group selects lvs_real_server_group instead of lvs_real_server.
	Group bool
	// Parallelism is Terraform's -parallelism.
	Parallelism int
	// Derived omits connection_sync, so that the agents derive it.
	Derived bool
}

// derivedSuffix ends the name of a layout with derived sync.
const derivedSuffix = "/derived"

// String returns a name such as "pair/group/10" or "pair/group/10/derived".
func (l Layout) String() string {
	pool := "servers"
	if l.Group {
		pool = "group"
	}

	name := fmt.Sprintf("%s/%s/%d", l.Topology, pool, l.Parallelism)
	if l.Derived {
		return name + derivedSuffix
	}
	return name
}

// canDeriveSync reports whether several directors balance a service on a VRRP instance.
func (t Topology) canDeriveSync() bool { return t == Pair || t == MasterMaster || t == Trio }

func (t Topology) layouts() []Layout {
	return []Layout{
		{Topology: t, Parallelism: 10}, {Topology: t, Group: true, Parallelism: 1},
		{Topology: t, Parallelism: 1}, {Topology: t, Group: true, Parallelism: 10},
	}
}

// Paths of the resources that most edits change.
const (
	service     = "virtual_server.web"
	servers     = "real_server.*"
	group       = "real_server_group.web"
	instance    = "vrrp_instance.web"
	anycast     = "anycast_address.web"
	script      = "check_script.probe"
	proxyScript = "check_script.proxy"
	roleScript  = "check_script.primary"
	settings    = "ipvs_settings.all"
)

// Timings of health checks. The more CPU a probe costs in a guest, the less often it runs and the longer it may take, so
// that no server fails its check on a busy host.
const (
	checkTiming = `interval="3s"; timeout="2900ms"; fall=2`
	slowTiming  = `interval="8s"; timeout="7900ms"`
)

// Initial returns the layout's first configuration: a direct-routed web service with two real servers.
func (l Layout) Initial() Config {
	c := Config{l, map[string]string{}}
	c.assign("local", `vip="192.0.2.100"; port=80; service="web"`)
	c.set("local.directors", list(l.Topology.Directors()))
	c.assign(service, `name=local.service; address=local.vip; port=local.port; forwarding_method="dr"; scheduler="wrr";
		drain_timeout="2s"`)
	c.resetChecks()
	c.addServer("a", 21)
	c.addServer("b", 22)
	if l.Group {
		c.set(group+".virtual_server", "lvs_virtual_server.web.name")
	}
	if l.Topology == Anycast {
		c.assign("bgp_peer.r1", `name="r1"; address="192.0.2.50"; remote_as=65000; local_as=65001`)
		c.assign("bgp_peer.r2", `name="r2"; address="192.0.2.60"; remote_as=65000; local_as=65001`)
		c.assign(anycast, `name="web"; addresses.0=local.vip; peers.0=lvs_bgp_peer.r1.name; peers.1=lvs_bgp_peer.r2.name;
			withdraw_delay="2s"; /local.vip="203.0.113.100"`)
		c.assign(service, `address=lvs_anycast_address.web.addresses[0]; scheduler="mh"; scheduler_flags=["mh-fallback", "mh-port"]`)
		return c
	}
	c.assign(instance, `name="web"; virtual_router_id=61; interface="eth0"; virtual_addresses.0="${local.vip}/24"`)
	if l.Topology != Single {
		c.assign(instance, `members.d1.priority=150; members.d2.priority=100`)
	}
	if l.Topology != Single && !l.Derived {
		c.assign(settings, `connection_sync.interface="eth0"`)
	}
	if len(l.Topology.Directors()) == 3 {
		c.set(instance+".members.d3.priority", "70")
	}
	if l.Topology.ServesLocally() {
		c.assign("", `/virtual_server=; /real_server=; /real_server_group=; /ipvs_settings=`)
	}

	switch l.Topology {
	case Database, DatabaseTrio:
		c.assign(roleScript, fmt.Sprintf(`name="primary"; interval=%q; fall=3`, RoleCheckInterval))
		c.assign(roleScript+".redis", `port=6379; role="primary"; password_wo="secret"; password_wo_version=1`)
		c.assign(instance, `preempt=false; track_scripts.(lvs_check_script.primary.name)={}`)
	case ProxyTrio:
		c.set(instance+".members.d3.priority", "95") // above that of d1 with a failed proxy
		fallthrough
	case Proxy:
		c.assign(proxyScript, `name="proxy"; interval="2s"; fall=2`)
		c.set(proxyScript+".command", fetch("/"))
		c.assign(instance+".track_scripts.(lvs_check_script.proxy.name)", `weight=-60; proves_service=true`)
	case MasterMaster:
		c.addSecondInstance()
		c.addSecondService()
	}
	return c
}

// secondVIP is the address of the service api.
const secondVIP = "192.0.2.102"

func (c Config) addSecondInstance() {
	c.assign("vrrp_instance.api", `name="api"; virtual_router_id=71; interface="eth0"; virtual_addresses.0="`+secondVIP+`/24";
		members.d1.priority=100; members.d2.priority=150`)
}

func (c Config) addSecondService() { c.addService("api", `address="`+secondVIP+`"; port=80`) }

// fetch returns a command that requests a path from the director's own web server.
func fetch(path string) string {
	return `["/run/scripts/wget", "-qO-", "http://127.0.0.1` + path + `"]`
}

// addServer adds a real server to the web service. Its address ends in host.
func (c Config) addServer(label string, host int) {
	c.assign("real_server."+label, fmt.Sprintf(
		`virtual_server=lvs_virtual_server.web.name; address="192.0.2.%d"; port=local.port; weight=1`, host))
}

// addService adds a service with one real server, unless it exists.
func (c Config) addService(label, assignments string) {
	path := "virtual_server." + label
	if c.has(path) {
		return
	}
	c.assign(path, fmt.Sprintf(`name=%q; forwarding_method="dr"; scheduler="mh"; scheduler_flags=["mh-fallback"];
		drain_timeout="1s"; %s`, label, assignments))
	c.assign("real_server_group."+label, fmt.Sprintf(
		`virtual_server=lvs_%[1]s.name; directors=lvs_%[1]s.directors; servers={ "%[2]s:%[3]s" = {} }`, path, sideServer, c.get(path+".port")))
}

// sideServer is the real server of every service other than web.
const sideServer = "192.0.2.21"

// resetChecks restores the initial health check, which passes on every server that is running and on no other.
func (c Config) resetChecks() {
	c.set(servers+".health_check", "")
	c.clearProbes(service + ".health_check")
	c.assign(service+".health_check", checkTiming+`; http.path="/healthz"`)
}
