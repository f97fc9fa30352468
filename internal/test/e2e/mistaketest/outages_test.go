package mistaketest

import (
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// outage is a failure that no health check sees.
type outage struct {
	name, cause, repair string
	// want is the reason of the verdict, or "" if the agent repairs it.
	want spec.Reason
	// path is the witness's reason, if the verdict has another one.
	path spec.Reason
}

var outagesWithIPVS = []outage{
	{name: "a container publishes the port", want: spec.ReasonIntercepted,
		cause: `rs3: ip route add {clients} via {net}11
			rs3: ip route add {net}12 via {net}11
			d1: sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0
			rs3: sysctl -qw net.ipv6.conf.eth0.accept_redirects=0
			d1: {iptables} -t nat -A PREROUTING -p tcp -d {vip} --dport 80 -j DNAT --to-destination {[}{net}23{]}:80`,
		repair: `d1: {iptables} -t nat -F
			rs3: ip route del {clients}
			rs3: ip route del {net}12`},
	{name: "another program deletes the service", cause: "d1: ipvsadm -D -t {[}{vip}{]}:80"},
	{name: "another program sets the weights to 0",
		cause: "d1: ipvsadm -e -t {[}{vip}{]}:80 -r {[}{net}21{]}:80 -g -w 0\nd1: ipvsadm -e -t {[}{vip}{]}:80 -r {[}{net}22{]}:80 -g -w 0"},
	{name: "all servers lose the VIP", want: serving.Unanswered, path: spec.ReasonPathFails,
		cause: "rs1 rs2: ip address del {vip}/{host} dev lo", repair: "rs1 rs2: ip address add {vip}/{host} dev lo"},
	{name: "the servers' firewall rejects the VIP", want: serving.Unanswered, path: spec.ReasonPathFails,
		cause: "rs1 rs2: {iptables} -A INPUT -p tcp -d {vip} -j REJECT --reject-with tcp-reset", repair: "rs1 rs2: {iptables} -F"},
}

var outagesWithoutIPVS = []outage{
	{name: "a redirect sends the port nowhere", want: spec.ReasonPathFails,
		cause: "d1: {iptables} -t nat -A PREROUTING -p tcp --dport 80 -j REDIRECT --to-ports 81", repair: "d1: {iptables} -t nat -F"},
	{name: "a rule discards the VIP's responses", want: spec.ReasonPathFails,
		cause: "d1: ip {-6} rule add from {vip} blackhole", repair: "d1: ip {-6} rule del from {vip} blackhole"},
	{name: "the active director's firewall drops the port",
		cause: "d1: {iptables} -A INPUT -p tcp --dport 80 -j DROP", repair: "d1: {iptables} -F"},
}

// suffer checks that each outage is reported or repaired.
func (s *site) suffer(t *testing.T, outages ...outage) {
	t.Helper()
	for _, o := range outages {
		t.Run(o.name, func(t *testing.T) {
			s.client.Reset()
			s.run(t, o.cause)
			began := time.Now()
			if o.want == "" {
				lab.Poll(t, 100*time.Millisecond, "the client is served again", func() bool {
					_, err := traffic.Ask(t.Context(), s.Client, netip.MustParseAddrPort(s.family.Replace("{[}{vip}{]}:80")), 1)
					return err == nil
				})
				_ = s.client.WaitForAnswers(t.Context(), 2) // awaitWell checks that
				all, _ := s.verdict(t)
				t.Logf("RESULT repaired, longest gap %s: %s", s.client.Gap().Round(100*time.Millisecond), overview.ProblemsOf(spec.Cluster{Serving: &all}).Verdict(nil))
			} else {
				var web spec.ServiceVerdict
				lab.Poll(t, 200*time.Millisecond, "the status reports "+string(o.want), func() bool {
					_, web = s.verdict(t)
					witnessAgrees := o.path == "" || web.Path.Reason == o.path
					return web.Served.Reason == o.want && witnessAgrees && web.Problems != nil
				})
				t.Logf("RESULT reported after %s: %s", time.Since(began).Round(100*time.Millisecond), web.Served.Detail)
			}
			s.run(t, o.repair)
			s.awaitWell(t)
		})
	}
}

// Without the agent's help, the kernel keeps these clients on a server that is gone for minutes. No sysctl is derived here.
func TestClientsLeaveARemovedServer(t *testing.T) {
	testmark.Long(t)
	plain := strings.NewReplacer(`"{[}{net}22{]}:80" = { weight = 1 }`, "", "# service", "recommended = false\n# service")
	s := newSite(t, ipv4, plain.Replace(instance+service))
	// answers sends a request from one source port, and reports whether a server responds to it.
	responds := func(port int, server string) bool {
		output, _ := s.Client.Output(t.Context(), "curl", "-s", "-m", "1", "--noproxy", "*", "--local-port", strconv.Itoa(port), "http://10.77.0.100/")
		return strings.Contains(output, server)
	}
	t.Run("with a fixed source port", func(t *testing.T) {
		s.run(t, "c: sysctl -qw net.ipv4.tcp_max_tw_buckets=0")
		if !responds(700, "rs1") {
			t.Fatal("rs1 does not respond")
		}
		s.base = strings.Replace(s.base, "{net}21", "{net}22", 1)
		s.mustApply(t)
		lab.Eventually(t, "rs1 has left the table", func() bool { table, _ := s.D1.Table(t.Context()); return !strings.Contains(table, "10.77.0.21") })
		if responds(700, "rs2"); !responds(700, "rs2") { // the kernel expires connections asynchronously
			t.Error("the client stays on the removed server")
		}
		if value, _ := s.D1.Host.Output(t.Context(), "sysctl", "-n", "net.ipv4.vs.expire_nodest_conn"); strings.TrimSpace(value) != "0" {
			t.Errorf("expire_nodest_conn is %s, want it unchanged", value)
		}
	})
	t.Run("with persistence, during the drain", func(t *testing.T) {
		s.base = strings.Replace(s.base, "# service", "persistence = { timeout = \"10m\" }\ndrain_timeout = \"10m\"", 1)
		s.mustApply(t)
		open, err := traffic.OpenIdle(t.Context(), s.Client, []netip.AddrPort{netip.MustParseAddrPort("10.77.0.100:80")}, 1)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = open[0].Close() }()
		s.mustApply(t, "{net}22", "{net}21")
		if !responds(701, "rs2") {
			t.Fatal("the client did not stay on the draining server")
		}
		if err := s.RS2.Host.Cut(); err != nil {
			t.Fatal(err)
		}
		port := 701
		lab.Eventually(t, "the client moves to rs1", func() bool { port++; return responds(port, "rs1") })
	})
}
