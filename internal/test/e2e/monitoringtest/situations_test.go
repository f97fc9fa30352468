package monitoringtest

import (
	"context"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// situation is a state of a pair, with what each observer must report.
type situation struct {
	name string
	// make may return nil. An apply then repairs what differs from the configuration.
	make func(*testing.T, *managedPair) (undo func())
	// served is what the client must see, and verdict is in the first line of status and on the page.
	served  bool
	verdict string
	// plan is in the plan's output. alert fires; none does if it is empty.
	plan, alert string
}

const (
	web, instance = "/v1/virtual-servers/web", "/v1/vrrp-instances/web"
	webFields     = `"port":80,"forwarding_method":"dr","drain_timeout":"0s","recommended":true,"health_check":` + check

	down, noChanges            = "Virtual Server web Is Down", "No changes"
	notServed, notRedundant    = "not served: web", "not redundant: web"
	outageAlert, standbyAlert  = "LVSServiceIsNotServed", "LVSServiceIsNotRedundant"
	get, put, post, deleteCall = http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete
)

func situations() []situation {
	return []situation{
		{"a failover on request", reversible(calls("d1", post, instance+"/failover", ""), calls("d1", deleteCall, instance+"/failover", "")),
			true, spec.AllIsWell, noChanges, ""},
		{"a server drained on all directors", drained("192.0.2.21:80"), true, spec.AllIsWell, "in maintenance", ""},
		{"a service on one director on purpose", localService, true, spec.AllIsWell, noChanges, ""},
		{"a server added through the API", addedServer, true, spec.AllIsWell, "Unmanaged Objects", ""},
		{"other software manages the VIP", foreignVIP, true, spec.AllIsWell, noChanges, ""},

		{"the active director lacks the service", calls("d1", deleteCall, web+"?cascade=true", ""), false, notServed, down, outageAlert},
		{"no director has the VIP", calls("d2 d1", deleteCall, instance, ""), false, notServed, down, outageAlert},
		{"the service is on an address that nobody has", calls("d1 d2", put, web, `{"address":"192.0.2.110",`+webFields+`}`),
			false, notServed, down, outageAlert},
		{"all servers are drained", drained("192.0.2.21:80", "192.0.2.22:80"), false, notServed, down, outageAlert},
		{"all servers have weight 0", calls("d1 d2", put, web+"/real-servers/192.0.2.21:80 "+web+"/real-servers/192.0.2.22:80", `{"weight":0}`),
			false, notServed, down, outageAlert},
		{"all servers are dead", onPair(unplugged(rs1, rs2)), false, notServed, down, outageAlert},
		{"the active director loses its servers, and cannot yield", withoutSuccessor(emptiedByChecks), false, notServed, down, outageAlert},
		{"the service is deleted from the kernel", withoutSuccessor(deletedFromKernel), false, notServed, down, outageAlert},
		{"only the active director loses its servers", cutOff(d1, refusedChecks), true, notRedundant, "Is Not Redundant", standbyAlert},
		{"the partner is empty", calls("d2", deleteCall, instance+" "+web+"?cascade=true", ""), true, notRedundant, "missing", standbyAlert},
		{"the partner has other servers", calls("d2", deleteCall, web+"/real-servers/192.0.2.22:80", ""), true, notRedundant, "missing", standbyAlert},
		{"only the backup loses its servers", cutOff(d2, refusedChecks), true, notRedundant, "Is Not Redundant", standbyAlert},
		{"only the backup's checks time out", cutOff(d2, unansweredChecks), true, notRedundant, "Is Not Redundant", "LVSBackupIsInDoubt"},
		{"the partner is gone", onPair(killed(d2)), true, "d2 cannot be reached", "Director Unreachable", "LVSDirectorIsAway"},
		{"a server is drained only on the backup", reversible(calls("d2", post, web+"/real-servers/192.0.2.21:80/drain", ""),
			calls("d2", deleteCall, web+"/real-servers/192.0.2.21:80/drain", "")), true, "partially drained: web", "in maintenance", "LVSClusterIsInconsistent"},
		{"a webhook always fails", failingWebhook, true, "1 warning", "failed on its last attempt", "LVSHookFails"},
		{"BFD is down", routerWithoutBFD, true, "1 warning", "BFD is down", "LVSBFDIsDown"},
		{splitBrain, onPair(deafDirector), true, "web is active on d1 and d2", "Has a Split Brain", "LVSAddressHasTwoDirectors"},
	}
}

const splitBrain = "a split brain"

type maker = func(*testing.T, *managedPair) (undo func())

func onPair(cause func(*testing.T, *pair) func()) maker {
	return func(t *testing.T, p *managedPair) func() { return cause(t, p.pair) }
}

// calls sends a request to each of the paths on each of the directors, both separated by spaces.
func calls(directors, method, paths, body string) maker {
	return func(t *testing.T, p *managedPair) func() {
		for name := range strings.FieldsSeq(directors) {
			for path := range strings.FieldsSeq(paths) {
				map[string]*director.Director{"d1": p.D1, "d2": p.D2}[name].MustCall(t, method, path, body)
			}
		}
		return nil
	}
}

func reversible(do, undo maker) maker {
	return func(t *testing.T, p *managedPair) func() {
		do(t, p)
		return func() { undo(t, p) }
	}
}

// withoutSuccessor holds the backup first, so that the active director keeps the VIP.
func withoutSuccessor(cause maker) maker {
	return func(t *testing.T, p *managedPair) func() {
		release := p.D2.MustHold(t, "web")
		undo := cause(t, p)
		return func() {
			if undo != nil {
				undo()
			} else {
				p.apply(t)
			}
			p.settle(t)
			release()
		}
	}
}

// drained drains from the backup, which must warn exactly when the last server goes.
func drained(servers ...string) maker {
	return func(t *testing.T, p *managedPair) func() {
		for i, server := range servers {
			if output, ok := p.command(t, p.D2, "drain", "--cluster", "web", server); !ok || strings.Contains(output, "last server") != (i == 1) {
				t.Errorf("drain %s:\n%s", server, output)
			}
		}
		return func() {
			for _, server := range servers {
				if output, ok := p.command(t, p.D1, "drain", "--cluster", "--undo", "web", server); !ok {
					t.Error(output)
				}
			}
		}
	}
}

func localService(t *testing.T, p *managedPair) func() {
	traffic.ServeWeb(t, p.RS1.Host, 81)
	p.tf.Setenv("TF_VAR_local_service", "true")
	p.apply(t)
	return func() { p.tf.Setenv("TF_VAR_local_service", "false"); p.apply(t) }
}

func addedServer(t *testing.T, p *managedPair) func() {
	if _, err := p.AddServer(t.Context(), service.Addr()); err != nil {
		t.Fatal(err)
	}
	const path = web + "/real-servers/192.0.2.23:80"
	return reversible(calls("d1 d2", put, path, "{}"), calls("d1 d2", deleteCall, path, ""))(t, p)
}

func foreignVIP(t *testing.T, p *managedPair) func() {
	p.tf.Setenv("TF_VAR_vrrp", "false")
	p.apply(t)
	shell(t, p.D1, "ip address add 192.0.2.100/24 dev eth0")
	return func() {
		shell(t, p.D1, "ip address del 192.0.2.100/24 dev eth0")
		p.tf.Setenv("TF_VAR_vrrp", "true")
		p.apply(t)
	}
}

// These rules stop a director's checks, but not its clients. A refusal takes the servers out, and timeouts make it fail open.
const (
	refusedChecks    = " OUTPUT -p tcp -d 192.0.2.21,192.0.2.22 --dport 80 -j REJECT --reject-with tcp-reset"
	unansweredChecks = " INPUT -p tcp --sport 80 -j DROP"
)

func cutOff(of func(*pair) *director.Director, rule string) maker {
	return func(t *testing.T, p *managedPair) func() {
		shell(t, of(p.pair), "iptables-legacy -w -I"+rule)
		return func() { shell(t, of(p.pair), "iptables-legacy -w -D"+rule) }
	}
}

// emptiedByChecks returns when d1's table has no usable server. Only the checks are cut off, so clients are served until that
// write, which can follow the verdict on a busy guest.
func emptiedByChecks(t *testing.T, p *managedPair) func() {
	hasServers := func() bool {
		table, err := p.D1.Table(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(table, "-w 1")
	}
	if !hasServers() {
		t.Fatal("d1 has no server to lose")
	}

	shell(t, p.D1, "iptables-legacy -w -I"+refusedChecks)
	lab.Poll(t, 500*time.Millisecond, "d1 has taken both servers out", func() bool { return !hasServers() })
	return func() { shell(t, p.D1, "iptables-legacy -w -D"+refusedChecks) }
}

func deletedFromKernel(t *testing.T, p *managedPair) func() {
	shell(t, p.D1, "ipvsadm -D -t 192.0.2.100:80")
	return nil
}

func failingWebhook(t *testing.T, p *managedPair) func() {
	calls("d1", put, web, `{"address":"192.0.2.100","notify":{"chat":{"webhook":{"url":"http://192.0.2.21:9/"}}},`+webFields+`}`)(t, p)
	p.cutServer(t)
	p.restoreServer(t)
	return nil
}

func routerWithoutBFD(t *testing.T, p *managedPair) func() {
	router, err := p.AddHost("router", 50)
	if err == nil {
		_, err = router.StartBIRD(context.WithoutCancel(t.Context()), `router id 192.0.2.50; protocol device { }
			protocol bgp { local 192.0.2.50 as 65000; neighbor 192.0.2.11 as 65001; ipv4 { import all; export none; }; }`)
	}
	if err != nil {
		t.Fatal(err)
	}
	undo := reversible(calls("d1", put, "/v1/bgp-peers/router", `{"address":"192.0.2.50","remote_as":65000,"local_as":65001,"bfd":{}}`),
		calls("d1", deleteCall, "/v1/bgp-peers/router", ""))(t, p)
	lab.Eventually(t, "BFD is reported as down", func() bool { return strings.Contains(p.D1.MustCall(t, get, "/v1/status", ""), `"bfd_down":true`) })
	return undo
}

var service = netip.MustParseAddrPort("192.0.2.100:80")
