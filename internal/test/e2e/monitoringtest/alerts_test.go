package monitoringtest

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// cause is something wrong with a pair.
type cause struct {
	name string
	// make makes it, and returns what undoes it.
	make func(*testing.T, *pair) (undo func())
	// alerts must fire. Others may also fire on a stalled host, so alerts_test.yml checks that each fires in isolation.
	alerts []string
}

func causes() []cause {
	return []cause{
		{"no director is active", both(noGateway), []string{"LVSAddressHasNoDirector", "LVSDirectorCannotTakeOver"}},
		{"two directors are active", deafDirector, []string{"LVSAddressHasTwoDirectors"}},
		{"a director cannot take over", noGateway(d2), []string{"LVSDirectorCannotTakeOver"}},
		{"a director is alone", killed(d2), []string{"LVSDirectorIsAway"}},
		{"no director answers", both(killed), []string{"LVSDirectorIsAway", "LVSNoDirectorAnswers"}},
		{"a director has lost its state", lostState, []string{"LVSDirectorIsDegraded"}},
		{"a service has no servers", unplugged(rs1, rs2), []string{"LVSRealServerIsDown", "LVSServiceIsDown"}},
		{"a real server is dead", unplugged(rs2), []string{"LVSRealServerIsDown"}},
		{"the servers lack the VIP", withoutVIP(rs1, rs2), []string{"LVSClientsCannotConnect"}},
		{"one server lacks the VIP", withoutVIP(rs2), []string{"LVSServerFailsItsClients"}},
		{"drift is not repaired", changedWeight, []string{"LVSDriftStays"}},
		{"drift recurs", recurringStrayVIP, []string{"LVSDriftRecurs"}},
		{"sync has stopped", stoppedSync, []string{"LVSDriftStays", "LVSSyncHasStopped"}},
		{"a certificate ends", endingCertificate, []string{"LVSCertificateEnds"}},
		{"adverts are late", busyDirector, []string{"LVSAdvertsAreLate"}},
		{"a local service fails everywhere", localRedis(""), []string{"LVSAddressIsNotServed"}},
		{"an unclassified script fails everywhere", trackedVIP(`{"process":"no-such-proxy"}`), []string{"LVSOutageIsSuspected"}},
		{"a local service fails on the backup", localRedis("", d1), []string{"LVSAddressIsNotRedundant"}},
		{"an unclassified script fails on the backup", processOnlyOnD1, []string{"LVSBackupIsInDoubt"}},
		{"a database has two primaries", localRedis(`,"role":"primary"`, d1, d2), []string{"LVSDatabaseHasTwoPrimaries"}},
		{"the role flaps", flappingRole, []string{"LVSRoleFlaps"}},
	}
}

func d1(p *pair) *director.Director { return p.D1 }
func d2(p *pair) *director.Director { return p.D2 }
func rs1(p *pair) *lab.Host         { return p.RS1.Host }
func rs2(p *pair) *lab.Host         { return p.RS2.Host }

// The dashboard has data. Each alert fires for its cause, is over after it, and does not fire in a healthy hour.
func TestMonitoring(t *testing.T) {
	p := newPair(t)
	t.Run("healthy hour", func(t *testing.T) {
		testmark.Long(t)
		healthyHour(t, p)
	})
	t.Parallel() // only now, because the healthy hour needs the CPU, and would record a stall as minutes
	p.watch(t)
	t.Run("dashboard", func(t *testing.T) { dashboardHasData(t, p) })
	fires := func(alert string) bool { return slices.Contains(p.firing(t), alert) }
	for _, c := range causes() {
		t.Run(c.name, func(t *testing.T) {
			skipRepeat(t, c.name)
			testmark.Long(t)
			undo := c.make(t, p)
			defer func() {
				undo()
				p.settle(t)
				lab.Poll(t, time.Second, "that is over", func() bool { return !slices.ContainsFunc(c.alerts, fires) })
			}()
			for _, alert := range c.alerts {
				lab.Poll(t, time.Second, alert+" fires", func() bool { return fires(alert) })
			}
		})
	}
}

func TestEveryAlertHasACause(t *testing.T) {
	// Both directors have one kernel here, and a warning takes its time: promtool has tests of these.
	caused := []string{"LVSDirectorHasNoIPVS", "LVSDirectorWarns"}
	// Other lab tests produce the metrics of these on a real pair, and promtool tests their rules.
	caused = append(caused, "LVSServiceFailsOpen", "LVSServiceUsesBackups", "LVSChangeStaged", "LVSChecksCannotRun")
	caused = append(caused, "LVSAnycastIsNotAdvertised", "LVSBGPPeerIsDown")
	for _, s := range situations() {
		if repeats[s.name] == "" {
			caused = append(caused, s.alert)
		}
	}
	for _, c := range causes() {
		if repeats[c.name] == "" {
			caused = append(caused, c.alerts...)
		}
	}
	for _, alert := range regexp.MustCompile(`alert: (\w+)`).FindAllStringSubmatch(read(t, rules), -1) {
		if !slices.Contains(caused, alert[1]) {
			t.Errorf("nothing in CI makes %s fire", alert[1])
		}
	}
}

// both makes a cause on both directors.
func both(on func(func(*pair) *director.Director) func(*testing.T, *pair) func()) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		one, two := on(d1)(t, p), on(d2)(t, p)
		return func() { one(); two() }
	}
}

func noGateway(of func(*pair) *director.Director) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		file := p.noGateway(of(p))
		write(t, file, "")
		return func() {
			if err := os.Remove(file); err != nil {
				t.Error(err)
			}
		}
	}
}

func killed(of func(*pair) *director.Director) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		if err := of(p).Kill(); err != nil {
			t.Fatal(err)
		}
		return func() { of(p).MustStart(t) }
	}
}

// lostState gives d2 a damaged state. An agent with one serves, and is never ready.
func lostState(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	if err := p.D2.Kill(); err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(p.Agent.Dir, "d2")
	state := filepath.Join(dir, "state", "state.db")
	before := read(t, state)
	write(t, state, "damaged")
	agent := p.D2.Host.Command(context.WithoutCancel(t.Context()), lab.Program("lvs-agent"), "run", "--config", filepath.Join(dir, "agent.hcl"))
	if err := agent.Start(); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := agent.Process.Kill(); err != nil {
			t.Error(err)
		}
		_ = agent.Wait()
		write(t, state, before)
		p.D2.MustStart(t)
	}
}

// deafDirector keeps d2 from receiving d1's adverts, and from reading its API instead.
func deafDirector(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	const rules = "iptables-legacy -w %[1]s INPUT -p 112 -j DROP; iptables-legacy -w %[1]s OUTPUT -p tcp --dport %[2]s -j REJECT"
	port := p.D1.Endpoint[strings.LastIndex(p.D1.Endpoint, ":")+1:]

	shell(t, p.D2, fmt.Sprintf(rules, "-I", port))
	return func() { shell(t, p.D2, fmt.Sprintf(rules, "-D", port)) }
}

func unplugged(servers ...func(*pair) *lab.Host) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		for _, rs := range servers {
			if err := rs(p).Cut(); err != nil {
				t.Fatal(err)
			}
		}
		return func() {
			for _, rs := range servers {
				if err := rs(p).Restore(); err != nil {
					t.Error(err)
				}
			}
		}
	}
}

// withoutVIP has a client connect to servers that pass their checks and drop its packets.
func withoutVIP(servers ...func(*pair) *lab.Host) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		change := func(verb string) {
			for _, rs := range servers {
				if err := rs(p).IP(t.Context(), "address "+verb+" 192.0.2.100/32 dev lo"); err != nil {
					t.Error(err)
				}
			}
		}

		change("del")
		stop := lab.Background(t, traffic.NewProbe(p.Client, netip.MustParseAddrPort("192.0.2.100:80"), 500*time.Millisecond).Run)
		return func() {
			stop()
			change("add")
		}
	}
}

// localRedis adds a VIP that follows a Redis check with these further attributes, and runs Redis on some directors.
func localRedis(attributes string, on ...func(*pair) *director.Director) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		for _, d := range on {
			d(p).Host.StartRedis(t)
		}
		return trackedVIP(`{"redis":{"port":6379`+attributes+`}}`)(t, p)
	}
}

// processOnlyOnD1 adds a VIP whose process check passes only on d1. The directors share their processes, so their checks differ.
func processOnlyOnD1(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	undo = trackedVIP(`{"process":"no-such-proxy"}`)(t, p)
	p.D1.MustCall(t, http.MethodPut, "/v1/check-scripts/local", `{"process":"lvs-agent"}`)
	return undo
}

// trackedVIP adds a VIP that tracks a check script with a weight.
func trackedVIP(script string) func(*testing.T, *pair) func() {
	return func(t *testing.T, p *pair) (undo func()) {
		t.Helper()
		for i, d := range p.Directors {
			other := p.Directors[1-i]
			d.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf(`{%q:%q}`, other.Host.Name(), other.Endpoint))
			d.MustCall(t, http.MethodPut, "/v1/check-scripts/local", script)
			d.MustCall(t, http.MethodPut, "/v1/vrrp-instances/local", fmt.Sprintf(`{"virtual_router_id":52,"interface":"eth0",
				"priority":%d,"virtual_addresses":["192.0.2.102/24"],"track_scripts":{"local":{"weight":-60}}}`, 150-50*i))
		}
		return func() {
			for _, d := range p.Directors {
				d.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/local", "")
				d.MustCall(t, http.MethodDelete, "/v1/check-scripts/local", "")
				d.MustCall(t, http.MethodPut, "/v1/partners", "{}")
			}
		}
	}
}

func changedWeight(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	const set = "ipvsadm -e -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w "
	shell(t, p.D1, set+"9")
	return func() { shell(t, p.D1, set+"1") }
}

// recurringStrayVIP keeps adding the VIP to the backup, whose agent removes it under either drift policy.
func recurringStrayVIP(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	for range 3 {
		shell(t, p.D2, "ip address add 192.0.2.100/24 dev eth0; while ip -o address | grep -qF 192.0.2.100/; do sleep 0.1; done")
	}

	// A restart forgets the repairs, which would keep the alert firing for two hours.
	return func() { killed(d2)(t, p)() }
}

func stoppedSync(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	shell(t, p.D2, "ipvsadm --stop-daemon master; ipvsadm --stop-daemon backup")
	return func() { p.D2.MustCall(t, http.MethodPut, "/v1/ipvs-settings", settings) }
}

func endingCertificate(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	issue := func(begins, ends time.Duration) {
		if _, _, err := p.Agent.CA.IssueFor("d1", begins, ends, netip.MustParseAddr("192.0.2.11")); err != nil {
			t.Fatal(err)
		}
	}
	const day = 24 * time.Hour
	issue(-80*day, 10*day)
	return func() { issue(-day, 89*day) }
}

// busyDirector repeatedly pauses the active director, but not long enough for a takeover.
func busyDirector(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	stop, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		for {
			_ = syscall.Kill(p.D1.PID(), syscall.SIGSTOP)
			time.Sleep(time.Second)
			_ = syscall.Kill(p.D1.PID(), syscall.SIGCONT)
			select {
			case <-stop:
				return
			case <-time.After(time.Second):
			}
		}
	}()
	return func() { close(stop); <-ended }
}

// flappingRole fails over more often than planned work explains.
func flappingRole(t *testing.T, p *pair) (undo func()) {
	t.Helper()
	for range 8 {
		for _, d := range p.Directors {
			d.MustCall(t, http.MethodPost, "/v1/vrrp-instances/web/failover", "")
		}
	}
	return func() {
		for _, d := range p.Directors {
			d.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/web/failover", "")
		}
	}
}
