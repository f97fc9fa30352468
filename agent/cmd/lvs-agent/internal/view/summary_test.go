package view

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/localservice"
	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// host is a director under test. It starts as a healthy backup of the VRRP instance vi.
type host struct {
	spec.Status
	desired spec.Desired
	vi      spec.VRRPInstanceStatus
	// err makes it unreachable, or with hasStatus, only its snapshot.
	err       string
	errCode   spec.ContactFailure
	hasStatus bool
}

type change = func(*host)

func active(h *host)     { h.vi.State = spec.InstanceActive }
func inFault(h *host)    { h.vi.State, h.vi.Reason = spec.InstanceFault, "a tracker fails" }
func failedOver(h *host) { h.vi.Failover = true }

func unreachable(code spec.ContactFailure, err string) change {
	return func(h *host) { h.errCode, h.err = code, err }
}

var (
	refuses = unreachable(spec.ContactRefused, "connection refused: is lvs-agent running there?")
	silent  = unreachable(spec.ContactSilent, "it did not respond in time")
)

func fails(reason string) change {
	return func(h *host) {
		h.CheckScripts = map[string]spec.CheckScriptStatus{"app": {CheckScriptState: spec.CheckScriptState{Reason: reason}}}
		if reason == stoppedUnit {
			tracks(`"unit":"haproxy.service"`)(h)
		} else if _, isTracked := h.desired.CheckScripts["app"]; !isTracked {
			tracks(`"command":["/usr/bin/check-app"]`)(h)
		}
		h.vi.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails, Detail: "check script app fails: " + reason}
	}
}

func tracks(script string) change {
	return func(h *host) {
		h.desired = st.With(h.desired, st.Instance("vi", 100, `"track_scripts":{"app":{}}`))
		h.desired.CheckScripts = map[string]spec.CheckScript{"app": st.Decode[spec.CheckScript](script)}
	}
}

func checkIs(state spec.CheckScriptState) change {
	return func(h *host) { h.CheckScripts = map[string]spec.CheckScriptStatus{"app": {CheckScriptState: state}} }
}

var (
	healthz = tracks(`"http":{"port":80,"path":"/healthz?a&b"}`)
	mariaDB = tracks(`"mysql":{"port":3306,"role":"primary"}`)
	fenced  = []change{inFault, mariaDB, checkIs(spec.CheckScriptState{Passing: true, SupersededBy: "d2"})}
)

func witnessed(h *host) {
	h.vi.Path = spec.Answer{Verdict: spec.VerdictYes, Reason: spec.ReasonWitnessed}
}

func ignoresWitness(h *host) {
	h.vi.Path = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Detail: "probes get no response"}
}

func filtersWitness(h *host) { h.vi.Path.Filtered = true }

// unplugged takes the carrier from an interface. VRRP uses eth0, and connection sync eth1.
func unplugged(link string) change {
	return func(h *host) {
		h.vi.Interface, h.IPVSSettings.Backup = "eth0", &spec.SyncDaemon{Interface: "eth1"}
		h.Facts.Interfaces = map[string]spec.NetworkInterface{link: {Up: true}}
	}
}

func losesAddress(h *host) {
	h.vi.Interface, h.Facts.Interfaces = "eth0", map[string]spec.NetworkInterface{"eth0": {Up: true, Running: true}}
}

func losesPool(h *host) {
	h.VirtualServers["web"] = st.Status(h.desired, func(netip.AddrPort) bool { return false })
	for address, server := range h.VirtualServers["web"].RealServers {
		server.Reason = "no route to host"
		h.VirtualServers["web"].RealServers[address] = server
	}
}

var missesSync = warns(spec.WarningSyncBlocked, "sync messages do not arrive", "allow multicast")

func priority(n int) change {
	return func(h *host) {
		h.desired = st.With(h.desired, st.Instance("vi", 100, fmt.Sprintf(`"priority":%d`, n)))
		h.vi.EffectivePriority = n
	}
}

func refusesWitness(h *host) {
	h.vi.Path = spec.Answer{
		Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Detail: "connections from d2 to 192.0.2.100:80 are refused", Refused: true,
	}
}

func replica(h *host) {
	inFault(h)
	h.vi.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonStandby, Detail: "check script app: it is a replica"}
}

func primary(supersededBy string) change {
	return func(h *host) {
		h.desired = st.With(h.desired, st.Instance("vi", 100, `"track_scripts":{"app":{}}`))
		h.desired.CheckScripts = map[string]spec.CheckScript{"app": st.Decode[spec.CheckScript](`"redis":{"port":6379,"role":"primary"}`)}
		h.CheckScripts = map[string]spec.CheckScriptStatus{"app": {CheckScriptState: spec.CheckScriptState{Passing: true, SupersededBy: supersededBy}}}
	}
}

func warns(code spec.WarningCode, message, fix string) change {
	return func(h *host) { h.WarningFields = spec.Warnings{{Code: code, Message: message, Fix: fix}}.Fields() }
}

// offers gives the director's warning a step.
func offers(step spec.Step) change { return func(h *host) { h.WarningDetails[0].Step = step } }

func findsDuplicate(h *host) {
	h.vi.WarningFields = spec.Warnings{{
		Code: spec.WarningDuplicateAddress, Pointer: "/virtual_addresses/0", Message: "another host also has the VIP",
	}}.Fields()
}

// balances adds the virtual server web. Real servers from 90 up are dead.
func balances(servers ...byte) change {
	return func(h *host) {
		h.desired = st.With(h.desired, st.Web(`"health_check":{"tcp":{}}`))
		for _, n := range servers {
			h.desired = st.With(h.desired, st.Server(n))
		}

		web := st.Status(h.desired, st.Alive)
		for address, server := range web.RealServers {
			if !server.Healthy {
				server.Reason = "connection refused"
				web.RealServers[address] = server
			}
		}
		h.VirtualServers = map[string]spec.VirtualServerStatus{"web": web}
	}
}

// withMail adds a second VRRP instance.
func withMail(state spec.InstanceState) change {
	return func(h *host) {
		h.desired = st.With(h.desired, st.Instance("mail", 101))
		h.VRRPInstances["mail"] = spec.VRRPInstanceStatus{VRRPInstanceState: spec.VRRPInstanceState{State: state}}
	}
}

func newDirector(name string, changes []change) spec.ClusterDirector {
	h := host{desired: st.With(spec.Desired{}, st.Instance("vi", 100))}
	h.Name, h.IPVS.Available, h.VRRPInstances = name, true, map[string]spec.VRRPInstanceStatus{}
	h.vi.State, h.vi.VirtualAddresses = spec.InstanceBackup, []netip.Prefix{netip.PrefixFrom(st.VIP(100), 24)}
	for _, c := range changes {
		c(&h)
	}
	h.VRRPInstances["vi"] = h.vi
	h.complete()

	d := spec.ClusterDirector{Name: name, Error: h.err, ErrorCode: h.errCode}
	if h.err == "" || h.hasStatus {
		d.Status = &h.Status
	}
	if h.err == "" {
		d.Snapshot = new(spec.NewSnapshot(h.desired, h.Status))
	}
	return d
}

// complete adds what an agent derives from the states: the results of the trackers, the terms, and the phases of the checks.
func (h *host) complete() {
	local := localservice.Host{
		Desired: h.desired,
		Script:  func(name string) spec.CheckScriptState { return h.CheckScripts[name].CheckScriptState },
	}

	for name, v := range h.VRRPInstances {
		v.Trackers = local.Results(name)
		v.Terms = []spec.Term{}
		if v.State == spec.InstanceActive {
			poolIsDown := h.VirtualServers["web"].State == spec.ServiceDown
			serves := v.LocalService.Verdict != spec.VerdictNo && v.Path.Verdict != spec.VerdictNo && !poolIsDown
			v.Terms = []spec.Term{{Began: time.Now().Add(-time.Hour), Serving: serves, Witnessed: v.Path.Verdict == spec.VerdictYes}}
		}
		h.VRRPInstances[name] = v
	}

	for _, service := range h.VirtualServers {
		for address, server := range service.RealServers {
			server.CheckPhase = spec.CheckRunning
			service.RealServers[address] = server
		}
	}
}

func pairOf(d1, d2 []change) spec.Cluster {
	directors := []spec.ClusterDirector{newDirector("d1", d1), newDirector("d2", d2)}
	return spec.Cluster{Directors: directors, Serving: rules.Report(directors)}
}

// summaryOf returns the first three lines, up to an empty one.
func summaryOf(to Screen, show func(Screen)) string {
	var out strings.Builder
	to.Writer = &out
	show(to)

	paragraph, _, _ := strings.Cut(out.String(), "\n\n")
	lines := strings.Split(paragraph, "\n")
	return strings.Join(lines[:min(3, len(lines))], "\n")
}

const stoppedUnit = "unit haproxy.service is inactive (dead)"

func tracksMissingUnit(h *host) {
	const reason = "unit nginx.service does not exist"
	tracks(`"unit":"nginx.service"`)(h)
	fails(reason)(h)
	checkIs(spec.CheckScriptState{Reason: reason, Stopped: true, UnitMissing: true})(h)
}

var incidents = map[string]struct {
	d1, d2 []change
	want   string
}{
	"nothing": {[]change{active}, nil, `
all is well
d1 has the VIP.`},
	"two holders of two VIPs": {[]change{active, withMail(spec.InstanceBackup)}, []change{withMail(spec.InstanceActive)}, `
all is well
d1 has the VIP of vi. d2 has the VIP of mail.`},
	"a forgotten failover": {[]change{failedOver}, []change{active}, `
all is well
d2 has the VIP. A manual failover keeps vi off d1.
NEXT: when d1 may serve again, run on d1: lvs-agent failover --undo vi`},
	"a proxy has stopped": {[]change{fails(stoppedUnit)}, []change{active}, `
not redundant: vi; d1: 1 check script failing. d2 has the VIP.
CAUSE: vi on d1: check script app fails: unit haproxy.service is inactive (dead)
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: journalctl -u haproxy.service -n 50`},
	"both proxies have stopped": {[]change{active, fails(stoppedUnit)}, []change{fails(stoppedUnit)}, `
not served: vi; 1 check script failing. d1 has the VIP, but a tracked check fails.
CAUSE: vi on d1 and d2: check script app fails: unit haproxy.service is inactive (dead)
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: journalctl -u haproxy.service -n 50`},
	"one of two VIPs is out": {
		[]change{active, fails("timeout"), withMail(spec.InstanceBackup)}, []change{fails("status 503"), withMail(spec.InstanceActive)}, `
not served: vi; 1 check script failing. d1 has the VIP of vi, but a tracked check fails. d2 has the VIP of mail.
CAUSE: vi on d1: check script app fails: timeout; on d2: check script app fails: status 503
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: journalctl -u lvs-agent -n 50`},
	"the proxy stops after a failover": {[]change{failedOver}, []change{active, fails(stoppedUnit)}, `
not served: vi; d2: 1 check script failing. d2 has the VIP, but a tracked check fails.
CAUSE: vi on d2: check script app fails: unit haproxy.service is inactive (dead); a manual failover keeps the VIP off d1
NEXT: if clients fail, and d1 is ready to serve again, run on d1: lvs-agent failover --undo vi`},
	"the proxy no longer listens on the VIP": {[]change{active, priority(150), refusesWitness}, []change{priority(100)}, `
not served: vi. d1 has the VIP, but the check of the clients' path fails.
CAUSE: vi on d1: connections from d2 to 192.0.2.100:80 are refused
NEXT: a firewall may refuse only the directors. If clients are refused too, and you want to move the VIP to d2, run on d1: lvs-agent failover vi`},
	"this director cannot read its CA": {[]change{active}, []change{unreachable(spec.ContactReader, spec.ReaderAtFault+"cannot read the CA")}, `
d2 cannot be reached. d1 has the VIP.
CAUSE: d2 is not queried, because d1 cannot read the CA
NEXT: on d1, run: lvs-agent doctor`},
	"a script imitates a unit": {[]change{fails("unit $(reboot) is dead")}, []change{active}, `
not redundant: vi; d1: 1 check script failing. d2 has the VIP.
CAUSE: vi on d1: check script app fails: unit $(reboot) is dead
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: journalctl -u lvs-agent -n 50`},
	"the backup's agent has stopped": {[]change{active}, []change{refuses}, `
d2 cannot be reached. d1 has the VIP.
CAUSE: d2 refuses connections to its API, so its agent is probably stopped
NEXT: on d2, run: systemctl status lvs-agent`},
	"the holder's API is silent": {[]change{func(h *host) { h.vi.ActiveRouter = "192.0.2.12" }}, []change{silent}, `
vi is not active on any reachable director; d2 cannot be reached. 192.0.2.12 was the last to advertise the VIP.
CAUSE: d2 does not respond to d1, so it is down, or the network or a firewall separates them
NEXT: check that d2 is running and connected, and that its API port is open. For details, run on d2: lvs-agent doctor`},
	"only the snapshot fails": {[]change{active}, []change{silent, func(h *host) { h.hasStatus = true }}, `
d2 cannot be reached. d1 has the VIP.
CAUSE: d2 does not respond to d1, so it is down, or the network or a firewall separates them
NEXT: check that d2 is running and connected, and that its API port is open. For details, run on d2: lvs-agent doctor`},
	"the backup is degraded": {[]change{active}, []change{silent, func(h *host) { h.hasStatus, h.Degraded = true, "state.db is corrupt" }}, `
d2: degraded. d1 has the VIP.
CAUSE: d2 is degraded: state.db is corrupt
NEXT: on d2, run: lvs-agent doctor`},
	"a split brain": {[]change{active}, []change{active}, `
split brain: vi. d1 and d2 have the VIP at the same time.
CAUSE: vi: it is active on d1, d2, so the directors do not receive or accept each other's adverts
NEXT: on d1 and d2, run: lvs-agent doctor`},
	"a split brain with IPVS": {[]change{active, balances(1)}, []change{active, balances(1)}, `
split brain: web; vi is active on d1 and d2. d1 and d2 have the VIP at the same time.
CAUSE: web: 192.0.2.100 is active on d1, d2, so the directors do not receive or accept each other's adverts
NEXT: on d1 and d2, run: lvs-agent doctor`},
	"a split brain without the API": {[]change{active, findsDuplicate}, []change{silent}, `
not known to be served: vi; d2 cannot be reached; 1 warning. d1 has the VIP, and so does another host.
CAUSE: probably a split brain: d2 cannot be reached, and another host also has the VIP
NEXT: look for a firewall between the directors. For details, run on d1 and d2: lvs-agent doctor`},
	"a killed agent has left the VIP": {[]change{active, findsDuplicate}, []change{refuses}, `
not known to be served: vi; d2 cannot be reached; 1 warning. d1 has the VIP, and so does another host.
CAUSE: d2 refuses connections to its API, so its agent is probably stopped; another host also has the VIP
NEXT: on d2, run: systemctl status lvs-agent`},
	"adverts are blocked": {
		[]change{active, warns(spec.WarningAdvertsBlocked, "its adverts are blocked", "allow VRRP")},
		[]change{warns(spec.WarningAdvertsBlocked, "it receives no adverts", "allow VRRP")}, `
1 warning. d1 has the VIP.
CAUSE: d1: its adverts are blocked (also on d2)
NEXT: allow VRRP. For details, run on d1 and d2: lvs-agent doctor`},
	"the primary has crashed": {[]change{replica}, []change{inFault, fails("connection refused")}, `
not served: vi; vi is not active on any reachable director; d2: 1 VRRP instance in fault, 1 check script failing. No director has the VIP.
CAUSE: vi on d1: check script app: it is a replica; on d2: check script app fails: connection refused
NEXT: on d2, run: journalctl -u lvs-agent -n 50`},
	"two replicas": {[]change{replica}, []change{replica}, `
not served: vi; vi is not active on any reachable director. No director has the VIP.
CAUSE: vi on d1 and d2: check script app: it is a replica
NEXT: unless another host has the database role or a cluster manager assigns it, give it to the most current database. For details, run on d1: journalctl -u lvs-agent -n 50`},
	"a replica whose primary is cut off": {[]change{replica}, []change{silent}, `
vi is not active on any reachable director; d2 cannot be reached. No reachable director has the VIP.
CAUSE: d2 does not respond to d1, so it is down, or the network or a firewall separates them
NEXT: check that d2 is running and connected, and that its API port is open. For details, run on d2: lvs-agent doctor`},
	"two primaries": {[]change{active, primary("")}, []change{primary("")}, `
multiple primaries: vi. d1 has the VIP.
CAUSE: vi: the databases on d1, d2 each have the primary role
NEXT: demote all but one, or set role = "writable" if several may accept writes. For details, run on d1: journalctl -u lvs-agent -n 50`},
	"a superseded primary": {[]change{active, primary("d2")}, []change{primary("")}, `
not served: vi; multiple primaries: vi. d1 has the VIP, but its database is superseded.
CAUSE: vi on d1: its database is superseded, because its replica on d2 has been promoted
NEXT: make the database on d1 a replica of that on d2. For details, run on d1: journalctl -u lvs-agent -n 50`},
	"one real server is down": {[]change{active, balances(1, 91)}, []change{balances(1, 91)}, `
1 real server unhealthy. d1 has the VIP.
CAUSE: d1: real server 10.0.0.91:80 of web is unhealthy: connection refused (also on d2)
NEXT: start or repair the service on 10.0.0.91:80. For details, run on d1 and d2: curl -gv -m 5 --noproxy '*' telnet://10.0.0.91:80`},
	"all real servers are down": {[]change{active, balances(91, 92)}, []change{balances(91, 92)}, `
not served: web; 1 virtual server down, 2 real servers unhealthy. d1 has the VIP, but the real servers fail their checks.
CAUSE: web on d1: 2 of 2 real servers fail their health checks, such as 10.0.0.91:80: connection refused
NEXT: repair the real servers, or correct the health check. For details, run on d1: curl -gv -m 5 --noproxy '*' telnet://10.0.0.91:80`},
	"the backup lacks a real server": {[]change{active, balances(1, 2)}, []change{balances(1)}, `
not redundant: web. d1 has the VIP.
CAUSE: web on d2: it lacks real servers that d1 has: 10.0.0.2:80
NEXT: on the Terraform host, run: terraform apply`},
	"a new warning with a command": {[]change{active}, []change{warns("new", "a unit is inactive", spec.FixByRunning("run", "systemctl start a")), offers(spec.Repair("systemctl start a"))}, `
d2: 1 warning. d1 has the VIP.
CAUSE: d2: a unit is inactive
NEXT: on d2, run: systemctl start a`},
	"a new warning with advice": {[]change{active}, []change{warns("new", "it is hot", "cool this director; it then recovers")}, `
d2: 1 warning. d1 has the VIP.
CAUSE: d2: it is hot
NEXT: cool this director; it then recovers. For details, run on d2: journalctl -u lvs-agent -n 50`},
	"a new warning with a risky command": {[]change{active}, []change{warns("new", "it is stuck", spec.FixByRunning("run", "reboot"))}, `
d2: 1 warning. d1 has the VIP.
CAUSE: d2: it is stuck
NEXT: on d2, run: lvs-agent doctor`},
	"a witness connects": {[]change{active, healthz, checkIs(spec.CheckScriptState{Passing: true}), witnessed}, []change{healthz, checkIs(spec.CheckScriptState{Passing: true})}, `
all is well
d1 has the VIP, and accepts connections on port 80.`},
	"probes get no response": {[]change{active, priority(150), ignoresWitness}, []change{priority(100)}, `
not served: vi. d1 has the VIP, but the check of the clients' path fails.
CAUSE: vi on d1: probes get no response
NEXT: on d1, run: lvs-agent doctor`},
	"a firewall drops only the probes": {[]change{active, priority(150), ignoresWitness, filtersWitness}, []change{priority(100)}, `
not known to be served: vi. d1 has the VIP, but the check of the clients' path fails.
CAUSE: vi on d1: probes get no response; the firewall of d1 blocks these probes, but may admit clients
NEXT: test from a client, and allow the other directors in that firewall. For details, run on d1: ss -tun`},
	"a firewall refuses only the probes": {[]change{active, priority(150), refusesWitness, filtersWitness}, []change{priority(100)}, `
not known to be served: vi. d1 has the VIP, but the check of the clients' path fails.
CAUSE: vi on d1: connections from d2 to 192.0.2.100:80 are refused; the firewall of d1 blocks these probes, but may admit clients
NEXT: test from a client, and allow the other directors in that firewall. For details, run on d1: ss -tun`},
	"the successor refuses too": {[]change{failedOver}, []change{active, refusesWitness}, `
not served: vi. d2 has the VIP, but the check of the clients' path fails.
CAUSE: vi on d2: connections from d2 to 192.0.2.100:80 are refused; a manual failover keeps the VIP off d1
NEXT: if clients fail, and d1 is ready to serve again, run on d1: lvs-agent failover --undo vi`},
	"the successor loses its real servers": {[]change{failedOver, balances(1)}, []change{active, balances(1), losesPool}, `
not served: web; d2: 1 virtual server down, 1 real server unhealthy. d2 has the VIP, but the real servers fail their checks.
CAUSE: d2: all real servers of web fail their health checks, although some pass on d1: 10.0.0.1:80: no route to host; a manual failover keeps the VIP off d1
NEXT: if clients fail, and d1 is ready to serve again, run on d1: lvs-agent failover --undo vi`},
	"the former holder fails too": {[]change{failedOver, fails(stoppedUnit)}, []change{active, refusesWitness}, `
not served: vi; d1: 1 check script failing. d2 has the VIP, but the check of the clients' path fails.
CAUSE: vi on d2: connections from d2 to 192.0.2.100:80 are refused
NEXT: make the service listen on the VIP. For details, run on d2: ss -lntup`},
	"the page of the check is missing": {
		[]change{active, healthz, fails("status 404"), checkIs(spec.CheckScriptState{Reason: "status 404", Responds: true}), witnessed}, nil, `
not known to be served: vi; d1: 1 check script failing. d1 has the VIP, but a tracked check fails.
CAUSE: vi on d1: check script app fails: status 404; the service responds, so only the check's request may be failing
NEXT: test from a client, and correct the check or the page that it requests. For details, run on d1: curl -gisS -m 5 --noproxy '*' 'http://127.0.0.1:80/healthz?(hidden)'`},
	"the unit's name is wrong": {[]change{active, tracksMissingUnit, witnessed}, []change{tracksMissingUnit}, `
not known to be served: vi; 1 check script failing. d1 has the VIP, but a tracked check fails.
CAUSE: vi on d1: check script app fails: unit nginx.service does not exist; the VIP accepts connections, so only the unit's name may be wrong
NEXT: correct the unit in the check script, or install it. For details, run on d1: systemctl list-units --type=service`},
	"the unit is missing, and nothing connects": {[]change{active, tracksMissingUnit, ignoresWitness}, []change{tracksMissingUnit}, `
not served: vi; 1 check script failing. d1 has the VIP, but a tracked check fails.
CAUSE: vi on d1 and d2: check script app fails: unit nginx.service does not exist
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: journalctl -u nginx.service -n 50`},
	"the check gets a server error": {[]change{active, healthz, fails("status 502"), witnessed}, []change{healthz, fails("status 502")}, `
not served: vi; 1 check script failing. d1 has the VIP, but a tracked check fails.
CAUSE: vi on d1 and d2: check script app fails: status 502
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: curl -gisS -m 5 --noproxy '*' 'http://127.0.0.1:80/healthz?(hidden)'`},
	"another host refuses for the VIP": {[]change{active, priority(150), refusesWitness, findsDuplicate}, []change{priority(100)}, `
not served: vi; d1: 1 warning. d1 has the VIP, but the check of the clients' path fails.
CAUSE: d1: another host also has the VIP
NEXT: on d1, run: ip neighbor`},
	"this director is unplugged": {[]change{inFault, unplugged("eth0")}, []change{silent}, `
vi is not active on any reachable director; d2 cannot be reached; 1 VRRP instance in fault. No reachable director has the VIP.
CAUSE: d1: interface eth0 has no carrier
NEXT: check its cable, and the port at the other end. For details, run on d1: ip -s link show eth0`},
	"this director has lost its address": {[]change{inFault, losesAddress}, []change{silent}, `
vi is not active on any reachable director; d2 cannot be reached; 1 VRRP instance in fault. No reachable director has the VIP.
CAUSE: d1: interface eth0 has no IPv4 address
NEXT: restore it with the host's network manager. For details, run on d1: ip address show eth0`},
	"an unused port is unplugged": {[]change{active, unplugged("eth2")}, []change{silent}, `
d2 cannot be reached. d1 has the VIP.
CAUSE: d2 does not respond to d1, so it is down, or the network or a firewall separates them
NEXT: check that d2 is running and connected, and that its API port is open. For details, run on d2: lvs-agent doctor`},
	"the inside port is unplugged": {[]change{active, balances(1), missesSync}, []change{balances(1), missesSync, unplugged("eth1")}, `
not redundant: web; 1 warning. d1 has the VIP.
CAUSE: d2: interface eth1 has no carrier
NEXT: check its cable, and the port at the other end. For details, run on d2: ip -s link show eth1`},
	"the inside port passes nothing": {[]change{active, balances(1), missesSync}, []change{balances(1), missesSync, losesPool}, `
not redundant: web; d1: 1 warning; d2: 1 virtual server down, 1 real server unhealthy, 1 warning. d1 has the VIP.
CAUSE: d2: all real servers of web fail their health checks, although some pass on d1: 10.0.0.1:80: no route to host
NEXT: check the switch port, VLAN, routes and firewalls between d2 and the real servers. For details, run on d2: curl -gv -m 5 --noproxy '*' telnet://10.0.0.1:80`},
	"a fence beside a primary": {fenced, []change{active, mariaDB, checkIs(spec.CheckScriptState{Passing: true})}, `
multiple primaries: vi; not redundant: vi; d1: 1 VRRP instance in fault. d2 has the VIP.
CAUSE: vi: the databases on d1, d2 each have the primary role
NEXT: make the database on d1 a replica of that on d2, set read_only = ON, and save that in its configuration. For details, run on d1: journalctl -u lvs-agent -n 50`},
	"a fence whose successor has stopped": {fenced, []change{inFault, mariaDB, checkIs(spec.CheckScriptState{Reason: "refused", Stopped: true})}, `
not served: vi; vi is not active on any reachable director; d1: 1 VRRP instance in fault; d2: 1 VRRP instance in fault, 1 check script failing. No director has the VIP.
CAUSE: vi on d1 and d2: a tracker fails
NEXT: start the database on d2. If it will stay stopped, and you accept that any writes missing from d1 are lost, run on d1: lvs-agent unfence vi`},
	"a fence whose successor hangs": {fenced, []change{inFault, mariaDB, fails("timeout")}, `
not served: vi; vi is not active on any reachable director; d1: 1 VRRP instance in fault; d2: 1 VRRP instance in fault, 1 check script failing. No director has the VIP.
CAUSE: vi on d1: a tracker fails; on d2: check script app fails: timeout
NEXT: check d2 and its database, which may have newer writes. For details, run on d2: ss -lntup`},
	"a fence whose successor is away": {fenced, []change{silent}, `
not known to be served: vi; vi is not active on any reachable director; d2 cannot be reached; 1 VRRP instance in fault. No reachable director has the VIP.
CAUSE: d2 does not respond to d1, so it is down, or the network or a firewall separates them; the database on d1 is superseded, because its replica on d2 has been promoted
NEXT: check d2 and its database, which may have newer writes. For details, run on d2: lvs-agent doctor`},
}

func TestSummaryOfAnIncident(t *testing.T) {
	t.Parallel()
	for name, incident := range incidents {
		got := summaryOf(Screen{}, func(to Screen) { PrintCluster(to, pairOf(incident.d1, incident.d2)) })
		if diff := cmp.Diff(strings.TrimSpace(incident.want), got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// Any combination of faults has a summary, with and without --cluster, whose first line begins as in earlier releases.
func TestEveryProblemHasACauseAndACommand(t *testing.T) {
	t.Parallel()
	for first, a := range incidents {
		for second, b := range incidents {
			c := pairOf(a.d1, b.d2)
			problems := overview.ProblemsOf(c)
			isTroubled := func(d spec.ClusterDirector) bool { return d.Status == nil || !problems.Of(d.Name).IsWell() }
			hasTrouble := len(c.Serving.Problems) > 0 || slices.ContainsFunc(c.Directors, isTroubled)

			own := *c.Directors[0].Status
			ofCluster := summaryOf(Screen{}, func(to Screen) { PrintCluster(to, c) })
			ofDirector := summaryOf(Screen{}, func(to Screen) { PrintStatus(to, own, c.Serving, time.Now(), c.Directors[1]) })

			ofServing := strings.TrimPrefix(overview.ProblemsOf(spec.Cluster{Serving: c.Serving}).Verdict(nil), spec.AllIsWell)
			for got, verdict := range map[string]string{ofCluster: problems.Verdict(c.Directors), ofDirector: "d1  " + ofServing} {
				lines := strings.Split(got, "\n")
				if strings.HasSuffix(lines[0], spec.AllIsWell) && !hasTrouble {
					continue
				}

				namesHost := func(host string) bool { return strings.Contains(lines[2], "on "+host) }
				complete := len(lines) == 3 && strings.HasPrefix(lines[0], verdict) && strings.Contains(lines[0], " the VIP") &&
					strings.HasPrefix(lines[1], "CAUSE: ") && slices.ContainsFunc([]string{"d1", "d2", "the Terraform host"}, namesHost)
				successorHasStopped := c.Directors[1].Status != nil && c.Directors[1].Status.CheckScripts["app"].Stopped
				risksWrites := strings.Contains(got, "unfence") && !successorHasStopped
				if !complete || risksWrites || strings.Contains(lines[0], spec.AllIsWell) {
					t.Errorf("d1 of %q, and d2 of %q:\n%s", first, second, got)
				}
			}
		}
	}
}

func TestNextCommandCanBePasted(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	PrintCluster(Screen{Writer: &got, columns: 40, Sudo: true}, pairOf([]change{active}, []change{refuses}))
	if want := "NEXT: on d2, run:\n    sudo systemctl status lvs-agent\n"; !strings.Contains(got.String(), want) {
		t.Errorf("want %q in:\n%s", want, &got)
	}
	if strings.Contains(got.String(), spec.AllIsWell) {
		t.Errorf("a director is missing:\n%s", &got)
	}
}
