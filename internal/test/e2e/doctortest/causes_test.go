package doctortest

import (
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// cause is something wrong with a pair.
type cause struct {
	// name is the name of doctor's cause, with a suffix if several scenarios share it.
	name string
	// make makes it, and returns what undoes it.
	make func(*testing.T, *pair) (undo func())
	// on is the director that doctor runs on.
	on func(*pair) *director.Director
	// where has what doctor names, in order.
	where []string
	// compares has doctor compare the director with its partner.
	compares bool
	// duplicatesVIP means that a second host responds for a VIP, which takes the agent some seconds to confirm.
	duplicatesVIP bool
	// verdict has the consequences for clients that doctor reports next to the cause.
	verdict []spec.WarningCode
}

func d1(p *pair) *director.Director { return p.D1 }
func d2(p *pair) *director.Director { return p.D2 }

// Every cause is found where it is, and nothing else. A healthy pair has none.
func TestEveryCauseIsFoundAndNothingElse(t *testing.T) {
	p := newPair(t)
	t.Setenv("LVS_TOKEN", p.Agent.Token)
	t.Setenv("LVS_CA_CERT_FILE", p.Agent.CA.File())
	for _, d := range p.Directors {
		t.Run("healthy "+d.Host.Name(), func(t *testing.T) {
			partner := p.D2
			if d == p.D2 {
				partner = p.D1
			}
			report := p.examine(t, d, "--partner", partner.Endpoint)
			if got := adviceOf(report); got != "local_clients" {
				t.Errorf("the advice is %q, want that for any pair with dr", got)
			}
			if len(report.Unseen) != 1 || !strings.Contains(report.Unseen[0].Reason, "unverified: no other director is known") {
				t.Errorf("not checked: %q, want only the witness, which this pair lacks", report.Unseen)
			}
			report.Advice, report.Unseen = nil, nil
			if diff := cmp.Diff(doctor.Report{Director: d.Host.Name(), Findings: []doctor.Finding{}}, report); diff != "" {
				t.Errorf("a healthy director has (-want +got):\n%s", diff)
			}
		})
	}

	// A stall of the guest may have moved the VIPs during the previous case.
	run := func(name string, test func(*testing.T)) {
		p.settle(t)
		t.Run(name, test)
	}
	run("healthy with a lost packet", p.lostPacket)
	run("first servers", p.firstServers)
	run("slow first server", p.slowFirstServer)
	run("local_clients", p.localClients)
	run("vip_exposes", p.vipExposes)
	run("drain_unsupported", p.drainUnsupported)
	run("left_out", p.leftOut)
	run("reset_unsupported", p.resetUnsupported)
	run("table_differs", p.foreignTable)
	run("stateful firewall", p.statefulFirewall)
	p.settle(t)

	sample := []string{"server_lacks_address: active director", "server_lacks_route", "server_answers_arp", "adverts_dropped: in"}
	for _, c := range causes() {
		t.Run(c.name, func(t *testing.T) {
			if !slices.Contains(sample, c.name) {
				testmark.Long(t)
			}
			undo := c.make(t, p)
			defer func() {
				undo()
				p.settle(t)
			}()
			if c.duplicatesVIP {
				lab.Eventually(t, "status reports the other host", func() bool { return reportsDuplicate(status(t, c.on(p))) })
			}

			var arguments []string
			if c.compares {
				arguments = []string{"--partner", p.D2.Endpoint}
			}
			report := p.examine(t, c.on(p), arguments...)
			name, _, _ := strings.Cut(c.name, ":")
			var verdict []spec.WarningCode
			report.Findings = slices.DeleteFunc(report.Findings, func(f doctor.Finding) bool {
				if f.Name == "serving" {
					verdict = append(verdict, f.Code)
				}
				return f.Name == "serving"
			})
			if verdict = slices.Compact(verdict); !slices.Equal(verdict, c.verdict) {
				t.Errorf("the verdict is %q, want %q", verdict, c.verdict)
			}
			var names, where []string
			for _, f := range report.Findings {
				names, where = append(names, f.Name), append(where, f.Where)
			}
			if slices.ContainsFunc(names, func(n string) bool { return n != name }) || !slices.EqualFunc(where, c.where, strings.HasSuffix) {
				t.Errorf("found %q, want %s at %q", report.Findings, name, c.where)
			}
			for _, f := range report.Findings {
				t.Log(f)
				if free(f.Name) && !slices.Contains(p.warnings(t, c.on(p)), f.String()) {
					t.Errorf("the status does not warn of it: %q", p.warnings(t, c.on(p)))
				}
			}
		})
	}
}

// lostPacket drops the first response of a server that has no health check.
func (p *pair) lostPacket(t *testing.T) {
	testmark.Long(t)
	const rule = " INPUT -p tcp --sport 83 -m statistic --mode nth --every 1000 --packet 0 -j DROP"
	defer service(t, p, "extra", `{"address":"192.0.2.100","port":83,"forwarding_method":"dr","drain_timeout":"0s"}`, "192.0.2.21:83")()
	shell(t, p.D1.Host, "iptables-legacy -I"+rule)
	defer shell(t, p.D1.Host, "iptables-legacy -D"+rule)
	if unseen := p.examine(t, p.D1).Unseen; slices.ContainsFunc(unseen, func(u doctor.Unseen) bool { return u.Name == "server_lacks_address" }) {
		t.Errorf("a server counts as silent: %q", unseen)
	}
}

// foreignTable runs doctor in the network namespace of d2 against the agent of d1, which has one more service.
func (p *pair) foreignTable(t *testing.T) {
	testmark.Long(t)
	defer service(t, p, "extra", `{"address":"192.0.2.100","port":83,"forwarding_method":"dr"}`)()
	found := slices.DeleteFunc(p.examine(t, p.D2, "--config", p.file(p.D1, "agent.hcl")).Findings,
		func(f doctor.Finding) bool { return f.Name != "table_differs" })
	if len(found) != 1 || found[0].Where != "virtual server extra" {
		t.Errorf("found %q, want only virtual server extra", found)
	}
}

// free reports whether the agent warns of a cause by itself.
func free(name string) bool {
	return slices.ContainsFunc(doctor.Causes(), func(c doctor.Cause) bool { return c.Name == name && c.Free })
}

// warnings returns what lvs-agent status warns of.
func (p *pair) warnings(t *testing.T, d *director.Director) []string {
	t.Helper()
	text, err := d.Host.Output(t.Context(), lab.Program("lvs-agent"), "status", "--json", "--config", p.file(d, "agent.hcl"))
	var s spec.Status
	if err := errors.Join(err, spec.DecodeAnswer(strings.NewReader(text), &s)); err != nil {
		t.Fatal(err)
	}
	return s.Warnings
}

// elsewhere are causes that have their own tests: followDoctor and managedFirewalls in servicetest, foreignTable,
// statefulFirewall, localClients, vipExposes, drainUnsupported, advise in mistaketest, and the situations of monitoringtest.
// binary_unlocked and unit_disabled are in TestPackageScripts of servicetest, and reset_unsupported in resetUnsupported.
// serving_advice only passes on the agent's verdict. The script causes need no network, and have a unit test in agent/doctor.
func elsewhere() []string {
	return []string{"addresses_taken", "networkd_keeps_routes", "firewall_zone", "firewall_rpfilter", "table_differs", "firewall_closed",
		"firewall_tracking", "serving", "local_clients", "drain_unsupported", "serving_advice", "unprotected", "binary_unlocked",
		"reset_unsupported", "script_breaks_failover", "script_differs", "unit_disabled", "left_out", "vip_exposes"}
}

func TestEveryCauseHasALab(t *testing.T) {
	has := elsewhere()
	for _, c := range causes() {
		name, _, _ := strings.Cut(c.name, ":")
		has = append(has, name)
	}
	for _, c := range doctor.Causes() {
		if !slices.Contains(has, c.Name) {
			t.Errorf("%s has no lab", c.Name)
		}
	}
}

func (p *pair) drainUnsupported(t *testing.T) {
	testmark.Long(t)
	defer withoutModules(t, "nft_fwd_netdev")()
	put(t, p.D1, "vrrp-instances/proxy", `{"virtual_router_id":61,"interface":"eth0","virtual_addresses":["192.0.2.111/32"],"drain_timeout":"1m"}`)
	defer p.D1.MustCall(t, http.MethodDelete, "/v1/vrrp-instances/proxy", "")

	if got := adviceOf(p.examine(t, p.D1)); !strings.Contains(got, "drain_unsupported") {
		t.Errorf("the advice is %q, want drain_unsupported", got)
	}
}

// The pair's other virtual servers are not recommended, so no IPVS sysctl is derived.
func (p *pair) leftOut(t *testing.T) {
	testmark.Long(t)
	put(t, p.D1, "virtual-servers/derived", `{"address":"192.0.2.100","port":99,"forwarding_method":"dr","recommended":true}`)
	defer p.settle(t)
	defer p.D1.MustCall(t, http.MethodDelete, "/v1/virtual-servers/derived", "")

	if got := adviceOf(p.examine(t, p.D1)); !strings.Contains(got, "left_out") {
		t.Errorf("the advice is %q, want left_out", got)
	}
}

func reportsDuplicate(status string) bool {
	return strings.Contains(status, string(spec.WarningDuplicateAddress))
}
