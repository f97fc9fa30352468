package view

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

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
	hasStatus bool
}

type change = func(*host)

func active(h *host)     { h.vi.State = spec.InstanceActive }
func inFault(h *host)    { h.vi.State, h.vi.Reason = spec.InstanceFault, "a tracker fails" }
func failedOver(h *host) { h.vi.Failover = true }
func refuses(h *host)    { h.err = "connection refused: is lvs-agent running there?" }
func silent(h *host)     { h.err = "it did not respond in time" }

func fails(reason string) change {
	return func(h *host) {
		h.CheckScripts = map[string]spec.CheckScriptStatus{"app": {CheckScriptState: spec.CheckScriptState{Reason: reason}}}
		if reason == stoppedUnit {
			h.desired.CheckScripts = map[string]spec.CheckScript{"app": {Unit: "haproxy.service"}}
		}
		h.vi.LocalService = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails, Detail: "check script app fails: " + reason}
	}
}

func priority(n int) change {
	return func(h *host) {
		h.desired = st.With(h.desired, st.Instance("vi", 100, fmt.Sprintf(`"priority":%d`, n)))
		h.vi.EffectivePriority = n
	}
}

func refusesWitness(h *host) {
	h.vi.Path = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathFails, Detail: "connections from d2 to 192.0.2.100:80 are refused"}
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

	d := spec.ClusterDirector{Name: name, Error: h.err}
	if h.err == "" || h.hasStatus {
		d.Status = &h.Status
	}
	if h.err == "" {
		d.Snapshot = new(spec.NewSnapshot(h.desired, h.Status))
	}
	return d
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

var incidents = map[string]struct {
	d1, d2 []change
	want   string
}{
	"nothing": {[]change{active}, nil, `
all is well
Clients are served by d1.`},
	"two holders of two VIPs": {[]change{active, withMail(spec.InstanceBackup)}, []change{withMail(spec.InstanceActive)}, `
all is well
Clients of vi are served by d1. Clients of mail are served by d2.`},
	"a forgotten failover": {[]change{failedOver}, []change{active}, `
all is well
Clients are served by d2. A manual failover keeps vi off d1.
NEXT: when d1 may serve again, run on d1: lvs-agent failover --undo vi`},
	"a proxy has stopped": {[]change{fails(stoppedUnit)}, []change{active}, `
not redundant: vi; d1: 1 check script failing. Clients are served by d2.
CAUSE: vi on d1: check script app fails: unit haproxy.service is inactive (dead)
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: systemctl status haproxy.service`},
	"both proxies have stopped": {[]change{active, fails(stoppedUnit)}, []change{fails(stoppedUnit)}, `
not served: vi; 1 check script failing. Clients are not served, although the VIP is on d1.
CAUSE: vi on d1 and d2: check script app fails: unit haproxy.service is inactive (dead)
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: systemctl status haproxy.service`},
	"one of two VIPs is out": {
		[]change{active, fails("timeout"), withMail(spec.InstanceBackup)}, []change{fails("status 503"), withMail(spec.InstanceActive)}, `
not served: vi; 1 check script failing. Clients of vi are not served, although the VIP is on d1. Clients of mail are served by d2.
CAUSE: vi on d1: check script app fails: timeout; on d2: check script app fails: status 503
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: lvs-agent doctor`},
	"the proxy stops after a failover": {[]change{failedOver}, []change{active, fails(stoppedUnit)}, `
not served: vi; d2: 1 check script failing. Clients are not served, although the VIP is on d2.
CAUSE: vi on d2: check script app fails: unit haproxy.service is inactive (dead); a manual failover keeps the VIP off d1
NEXT: unless d1 is in maintenance, run on d1: lvs-agent failover --undo vi`},
	"the proxy no longer listens on the VIP": {[]change{active, priority(150), refusesWitness}, []change{priority(100)}, `
not served: vi. Clients are not served, although the VIP is on d1.
CAUSE: vi on d1: connections from d2 to 192.0.2.100:80 are refused
NEXT: to move the VIP to d2, run on d1: lvs-agent failover vi`},
	"this director cannot read its CA": {[]change{active}, []change{func(h *host) { h.err = spec.ReaderAtFault + "cannot read the CA" }}, `
d2 cannot be reached. Clients are served by d1.
CAUSE: d2 is not queried, because d1 cannot read the CA
NEXT: on d1, run: lvs-agent doctor`},
	"a script imitates a unit": {[]change{fails("unit $(reboot) is dead")}, []change{active}, `
not redundant: vi; d1: 1 check script failing. Clients are served by d2.
CAUSE: vi on d1: check script app fails: unit $(reboot) is dead
NEXT: start or repair the service on d1, or correct its check. For details, run on d1: lvs-agent doctor`},
	"the backup's agent has stopped": {[]change{active}, []change{refuses}, `
d2 cannot be reached. Clients are served by d1.
CAUSE: d2 refuses connections to its API, so its agent is probably stopped
NEXT: on d2, run: systemctl status lvs-agent`},
	"the holder's API is silent": {[]change{func(h *host) { h.vi.ActiveRouter = "192.0.2.12" }}, []change{silent}, `
vi is not active on any reachable director; d2 cannot be reached. Clients may or may not be served: the VIP is on 192.0.2.12, which cannot be queried.
CAUSE: d2 does not respond, so it is down, disconnected or behind a firewall
NEXT: check that d2 is powered on and connected. For details, run on d2: lvs-agent doctor`},
	"only the snapshot fails": {[]change{active}, []change{silent, func(h *host) { h.hasStatus = true }}, `
d2 cannot be reached. Clients are served by d1.
CAUSE: d2 does not respond, so it is down, disconnected or behind a firewall
NEXT: check that d2 is powered on and connected. For details, run on d2: lvs-agent doctor`},
	"the backup is degraded": {[]change{active}, []change{silent, func(h *host) { h.hasStatus, h.Degraded = true, "state.db is corrupt" }}, `
d2: degraded. Clients are served by d1.
CAUSE: d2 is degraded: state.db is corrupt
NEXT: on d2, run: lvs-agent doctor`},
	"a split brain": {[]change{active}, []change{active}, `
split brain: vi. Clients are split between d1 and d2.
CAUSE: vi: it is active on d1, d2, so the directors do not receive or accept each other's adverts
NEXT: on d1 and d2, run: lvs-agent doctor`},
	"a split brain with IPVS": {[]change{active, balances(1)}, []change{active, balances(1)}, `
split brain: web; vi is active on d1 and d2. Clients are split between d1 and d2.
CAUSE: web: 192.0.2.100 is active on d1, d2, so the directors do not receive or accept each other's adverts
NEXT: on d1 and d2, run: lvs-agent doctor`},
	"a split brain without the API": {[]change{active, findsDuplicate}, []change{silent}, `
not known to be served: vi; d2 cannot be reached; 1 warning. Clients may be split between d1 and another host.
CAUSE: probably a split brain: d2 cannot be reached, and another host also has the VIP
NEXT: look for a firewall between the directors. For details, run on d1 and d2: lvs-agent doctor`},
	"a killed agent has left the VIP": {[]change{active, findsDuplicate}, []change{refuses}, `
not known to be served: vi; d2 cannot be reached; 1 warning. Clients may be split between d1 and another host.
CAUSE: d2 refuses connections to its API, so its agent is probably stopped; another host also has the VIP
NEXT: on d2, run: systemctl status lvs-agent`},
	"adverts are blocked": {
		[]change{active, warns(spec.WarningAdvertsBlocked, "its adverts are blocked", "allow VRRP")},
		[]change{warns(spec.WarningAdvertsBlocked, "it receives no adverts", "allow VRRP")}, `
1 warning. Clients are served by d1.
CAUSE: d1: its adverts are blocked
NEXT: allow VRRP. For details, run on d1 and d2: lvs-agent doctor`},
	"the primary has crashed": {[]change{replica}, []change{inFault, fails("connection refused")}, `
not served: vi; vi is not active on any reachable director; d2: 1 VRRP instance in fault, 1 check script failing. Clients are not served: no director has the VIP.
CAUSE: vi on d1: check script app: it is a replica; on d2: check script app fails: connection refused
NEXT: on d2, run: lvs-agent doctor`},
	"two primaries": {[]change{active, primary("")}, []change{primary("")}, `
multiple primaries: vi. Clients are served by d1.
CAUSE: vi: the databases on d1, d2 each have the primary role
NEXT: demote all but one, or set role = "writable" if several may accept writes. For details, run on d1: lvs-agent doctor`},
	"a superseded primary": {[]change{active, primary("d2")}, []change{primary("")}, `
not served: vi; multiple primaries: vi. Clients are not served, although the VIP is on d1.
CAUSE: vi on d1: its database is superseded, because its replica on d2 has been promoted
NEXT: make the database on d1 a replica of that on d2. For details, run on d1: lvs-agent doctor`},
	"one real server is down": {[]change{active, balances(1, 91)}, []change{balances(1, 91)}, `
1 real server unhealthy. Clients are served by d1.
CAUSE: d1 and d2: real server 10.0.0.91:80 of web is unhealthy: connection refused
NEXT: start or repair the service on 10.0.0.91:80. For details, run on d1 and d2: lvs-agent doctor`},
	"all real servers are down": {[]change{active, balances(91, 92)}, []change{balances(91, 92)}, `
not served: web; 1 virtual server down, 2 real servers unhealthy. Clients are not served, although the VIP is on d1.
CAUSE: web on d1: 2 of 2 real servers fail their health checks, such as 10.0.0.91:80: connection refused
NEXT: repair the real servers, or correct the health check. For details, run on d1: lvs-agent doctor`},
	"the backup lacks a real server": {[]change{active, balances(1, 2)}, []change{balances(1)}, `
not redundant: web. Clients are served by d1.
CAUSE: web on d2: it lacks real servers that d1 has: 10.0.0.2:80
NEXT: on the Terraform host, run: terraform apply`},
	"a new warning with a command": {[]change{active}, []change{warns("new", "a unit is inactive", spec.FixByRunning("run", "systemctl start a")), offers(spec.Repair("systemctl start a"))}, `
d2: 1 warning. Clients are served by d1.
CAUSE: d2: a unit is inactive
NEXT: on d2, run: systemctl start a`},
	"a new warning with advice": {[]change{active}, []change{warns("new", "it is hot", "cool this director; it then recovers")}, `
d2: 1 warning. Clients are served by d1.
CAUSE: d2: it is hot
NEXT: cool d2. For details, run on d2: lvs-agent doctor`},
	"a new warning with a risky command": {[]change{active}, []change{warns("new", "it is stuck", spec.FixByRunning("run", "reboot"))}, `
d2: 1 warning. Clients are served by d1.
CAUSE: d2: it is stuck
NEXT: on d2, run: lvs-agent doctor`},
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
			isTroubled := func(d spec.ClusterDirector) bool { return d.Status == nil || d.Status.Troubles() != "" }
			hasTrouble := len(c.Serving.Problems) > 0 || slices.ContainsFunc(c.Directors, isTroubled)

			own := *c.Directors[0].Status
			ofCluster := summaryOf(Screen{}, func(to Screen) { PrintCluster(to, c) })
			ofDirector := summaryOf(Screen{}, func(to Screen) { PrintStatus(to, own, c.Serving, time.Now(), c.Directors[1]) })

			for got, verdict := range map[string]string{ofCluster: c.Verdict(), ofDirector: "d1  " + c.Serving.Troubles()} {
				lines := strings.Split(got, "\n")
				if strings.HasSuffix(lines[0], spec.AllIsWell) && !hasTrouble {
					continue
				}

				namesHost := func(host string) bool { return strings.Contains(lines[2], "on "+host) }
				complete := len(lines) == 3 && strings.HasPrefix(lines[0], verdict) && strings.Contains(lines[0], ". Clients ") &&
					strings.HasPrefix(lines[1], "CAUSE: ") && slices.ContainsFunc([]string{"d1", "d2", "the Terraform host"}, namesHost)
				if !complete || strings.Contains(got, "unfence") || strings.Contains(lines[0], spec.AllIsWell) {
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
