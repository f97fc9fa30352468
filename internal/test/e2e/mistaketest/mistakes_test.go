package mistaketest

import (
	"context"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// mistake is an edit that would cost traffic.
type mistake struct {
	name string
	edit []string
	// prepare and restore are commands for the hosts, and want is a part of the error.
	prepare, restore, want string
}

func inInstance(line string) []string { return []string{"# instance", line} }

var (
	thresholds = []string{"weight = 1", "weight = 1, upper_threshold = 1"}

	serverWithoutVIP = mistake{name: "a new server lacks the VIP", edit: []string{"# servers", `"{[}{net}23{]}:80" = {}`}, want: "rolled back"}

	blockedUnicast = mistake{
		name: "unicast behind a multicast-only firewall", want: "receives no adverts",
		edit: []string{"# instance", "unicast = true", "priority = 150", `priority = 150, unicast_address = "{net}11"`,
			"priority = 100", `priority = 100, unicast_address = "{net}12"`},
		prepare: "d1 d2: {iptables} -A INPUT -p 112 ! -d {multicast} -j DROP", restore: "d1 d2: {iptables} -F",
	}
)

func TestMistakesWithIPVS(t *testing.T) {
	inFamilies(t, func(t *testing.T, family []string) {
		s := newSite(t, family, instance+service)
		s.try(t,
			mistake{name: "upper_threshold = 1", edit: thresholds, want: "rolled back"},
			serverWithoutVIP,
			mistake{name: "a virtual route hides one server", want: "rolled back",
				edit: inInstance(`virtual_routes = [{ destination = "{net}22/{host}", via = "{net}250" }]`)},
			mistake{name: "a virtual rule sends a server to an empty table", want: "rolled back",
				edit: inInstance(`virtual_rules = [{ priority = 10, to = "{net}22/{host}", table = 9 }]
					virtual_routes = [{ destination = "{net}22/{host}", type = "blackhole", table = 9 }]`)},
			mistake{name: "one server switches to tunnel", want: "would stop serving",
				edit: []string{`22{]}:80" = {`, `22{]}:80" = { forwarding_method = "tunnel",`}},
			blockedUnicast,
		)
		t.Run("Terraform is killed", func(t *testing.T) { s.killDuring(t, thresholds) })
		t.Run("Terraform is killed before a backup hears adverts", s.killWhileHeld)
		t.Run("a correct edit", func(t *testing.T) {
			s.client.Reset()
			if output := s.mustApply(t, "weight = 1", "weight = 2", "# service", `scheduler = "wrr"`); strings.Contains(output, "Unconfirmed") || s.client.Failures() > 0 {
				t.Errorf("%d requests failed; the apply printed %s", s.client.Failures(), output)
			}
			s.mustApply(t)
		})
		t.Run("without a witness", func(t *testing.T) {
			// The witness pauses while persistence could keep it on a server with weight 0.
			s.base = strings.NewReplacer(`22{]}:80" = { weight = 1`, `22{]}:80" = { weight = 0`, "# service", `persistence = { timeout = "1s" }`).Replace(s.base)
			s.mustApply(t)
			s.try(t, serverWithoutVIP)
			s.base = instance + service
			s.mustApply(t)
			s.awaitWell(t)
		})
		s.suffer(t, outagesWithIPVS...)
		t.Run("the plan of a destroy", func(t *testing.T) {
			s.write(t)
			output, err := s.terraform.Run(t.Context(), "plan", "-destroy", "-target", "lvs_vrrp_instance.web")
			if !strings.Contains(strings.Join(strings.Fields(output), " "), "That would affect virtual server web") {
				t.Errorf("plan: %v: %s", err, output)
			}
		})
		t.Run("a correct edit behind a rate limit", func(t *testing.T) {
			// The probes before a write use up the limit, so those after it get no response.
			const probes = "d1: {iptables} -A INPUT -s {net}12 -p tcp --syn --dport 80"
			s.run(t, probes+" -m limit --limit 12/minute --limit-burst 6 -j ACCEPT\n"+probes+" -j DROP")

			s.mustApply(t, "# service", `scheduler = "rr"`)
			s.mustApply(t)
		})
	})
}

func TestMistakesWithoutIPVS(t *testing.T) {
	inFamilies(t, func(t *testing.T, family []string) {
		s := newSite(t, family, strings.Replace(instance, "# instance", "service_ports = [80]\n# instance", 1))
		s.try(t,
			mistake{name: "accept_mode = false", edit: inInstance("accept_mode = false"), want: "rolled back"},
			mistake{name: "a short prefix cuts off routed clients", edit: []string{"{bits}", "{short}"}, want: "check the prefix lengths"},
			mistake{name: "a virtual route with a wrong gateway", want: "which does not respond",
				edit: inInstance(`virtual_routes = [{ destination = "{clients}", via = "{net}250" }]`)},
			mistake{name: "a virtual rule discards the VIP's responses", want: "rolled back",
				edit: inInstance(`virtual_rules = [{ priority = 10, from = "{vip}/{host}", table = 9 }]
					virtual_routes = [{ destination = "{net}0/{bits}", type = "blackhole", table = 9 }, { destination = "{clients}", type = "blackhole", table = 9 }]`)},
		)
		s.suffer(t, outagesWithoutIPVS...)
		t.Run("advice", s.advise)
		s.base = instance
		s.mustApply(t)
		s.try(t, mistake{name: "accept_mode = false without service_ports", edit: inInstance("accept_mode = false"), want: "rolled back"})
	})
}

// The witness shares a network with the servers, so their responses to it bypass the director.
func TestOneArmedNATIsUnverifiedWithoutAnAlarm(t *testing.T) {
	testmark.Long(t)
	s := newSite(t, ipv4, strings.NewReplacer("# settings", "sysctls = { ip_forward = true }",
		"# instance", `excluded_addresses = [{ address = "{net}99/{bits}" }]`).Replace(instance+service))
	s.run(t, `rs1 rs2: ip route add {clients} via {net}99
		d1 d2: sysctl -qw net.ipv4.conf.all.send_redirects=0 net.ipv4.conf.eth0.send_redirects=0`)
	s.base = strings.Replace(s.base, `"dr"`, `"nat"`, 1)
	s.mustApply(t)
	lab.Eventually(t, "the path is unverified", func() bool {
		all, web := s.verdict(t)
		return web.Path.Reason == spec.ReasonUnverified && all.Problems == nil && len(all.Notes) == 1
	})
	if output := s.mustApply(t, "# service", `scheduler = "rr"`); !strings.Contains(output, "cannot test the return path") {
		t.Errorf("the apply does not say that it had no witness: %s", output)
	}
	s.mustApply(t)
	s.try(t,
		mistake{name: "a short prefix cuts off nat clients", edit: []string{"{vip}/{bits}", "{vip}/{short}"}, want: "check the prefix lengths"},
		mistake{name: "upper_threshold = 1", edit: thresholds, want: "rolled back"},
	)
	for _, derives := range []bool{true, false} {
		s.mustApply(t, "# service", "recommended = "+strconv.FormatBool(derives))
		output, err := s.terraform.Run(t.Context(), "plan", "-destroy", "-target", "lvs_ipvs_settings.all")
		if strings.Contains(output, "Gives Up IP Forwarding") == derives || !strings.Contains(output, "Removed Sysctls Stay On") {
			t.Errorf("plan with recommended = %t: %v: %s", derives, err, output)
		}
	}
	s.base = strings.Replace(s.base, "ip_forward = true", "ip_forward = false", 1)
	s.terraform.Setenv("LVS_VERIFY_CHANGES", "false")
	s.mustApply(t)
	lab.Eventually(t, "the status reports that forwarding is off", func() bool {
		_, web := s.verdict(t)
		return web.Served.Reason == spec.ReasonPathFails
	})
	s.run(t, "d1: sysctl -qw net.ipv4.conf.eth0.forwarding=1")
	lab.Eventually(t, "one forwarding interface suffices", func() bool {
		_, web := s.verdict(t)
		return web.Served.Verdict == spec.VerdictYes
	})
}

// try checks that each mistake fails its apply, and that every director and the state are as before.
func (s *site) try(t *testing.T, mistakes ...mistake) {
	t.Helper()
	for _, m := range mistakes {
		t.Run(m.name, func(t *testing.T) {
			s.run(t, m.prepare)
			defer s.run(t, m.restore)
			s.write(t, m.edit...)
			s.client.Reset()
			output, err := s.apply(t.Context())
			_, reason, _ := strings.Cut(output, "Error: ")
			if err == nil || !strings.Contains(reason, m.want) {
				t.Errorf("apply: %v, want an error with %q: %s", err, m.want, output[max(0, len(output)-1000):])
			}
			if err == nil {
				s.mustApply(t)
			}
			s.awaitWell(t)
			t.Logf("RESULT lost %d requests, longest gap %s: %s", s.client.Failures(), s.client.Gap().Round(100*time.Millisecond), reason)
			s.write(t)
			if changes, plan, err := s.terraform.HasChanges(t.Context()); changes || err != nil {
				t.Errorf("the mistake remains on a director: %v\n%s", err, plan)
				s.mustApply(t)
			}
		})
	}
}

// killDuring kills Terraform as soon as the active director has a mistake.
func (s *site) killDuring(t *testing.T, edit []string) {
	t.Helper()
	s.write(t, edit...)
	s.client.Reset()
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	ended := make(chan error, 1)
	go func() {
		_, err := s.apply(ctx)
		ended <- err
	}()
	has := func() bool {
		return strings.Contains(s.D1.MustCall(t, http.MethodGet, "/v1/virtual-servers/web/real-servers", ""), "upper_threshold")
	}
	lab.Poll(t, 100*time.Millisecond, "d1 has the mistake", has)
	kill()
	if <-ended == nil {
		t.Error("the apply succeeded")
	}
	lab.Poll(t, 100*time.Millisecond, "d1 has rolled it back", func() bool { return !has() })
	if err := s.client.WaitForAnswers(t.Context(), 5); err != nil {
		t.Fatal(err)
	}
	all, _ := s.verdict(t)
	t.Logf("RESULT lost %d requests, longest gap %s: %s", s.client.Failures(), s.client.Gap().Round(100*time.Millisecond), overview.ProblemsOf(spec.Cluster{Serving: &all}).Verdict(nil))
	s.write(t)
	if changes, plan, err := s.terraform.HasChanges(t.Context()); !changes {
		t.Errorf("the plan does not show that d2 still has the mistake: %v\n%s", err, plan)
	}
	s.mustApply(t)
	s.awaitWell(t)
}

// killWhileHeld leaves the backup with a transport on which it receives no adverts, as an apply does that is killed after
// its first write.
func (s *site) killWhileHeld(t *testing.T) {
	const path, hold = "/v1/vrrp-instances/web", 4 * time.Second
	s.run(t, blockedUnicast.prepare)
	s.client.Reset()
	s.D2.MustCall(t, http.MethodPut, path+"?hold="+hold.String(), s.family.Replace(`{"virtual_router_id": 51, "interface": "eth0",
		"virtual_addresses": [{first}"{vip}/{bits}"], "unicast_source": "{net}12", "unicast_peers": ["{net}11"]}`))
	for began := time.Now(); time.Since(began) < 3*hold; time.Sleep(200 * time.Millisecond) {
		if state := s.D2.MustCall(t, http.MethodGet, path, ""); strings.Contains(state, `"state":"active"`) {
			t.Fatalf("both directors are active after %s", time.Since(began))
		}
	}

	// Once its hold has lapsed, the backup follows the holder through its API. Status reports the one or the other.
	var redundant *spec.Answer
	lab.Poll(t, 300*time.Millisecond, "d2 follows d1 through its API", func() bool {
		all, _ := s.verdict(t)
		redundant = all.VRRPInstances["web"].Redundant
		relayed := redundant != nil && redundant.Reason == serving.AdvertsBlocked
		if !relayed && all.Problems == nil {
			t.Fatalf("the status has no problem, and the redundancy is %+v", redundant)
		}
		return relayed
	})
	if lost := s.client.Failures(); lost > 0 {
		t.Errorf("%d requests failed", lost)
	}
	if state := s.D2.MustCall(t, http.MethodGet, path, ""); !strings.Contains(state, `"code":"adverts_blocked"`) {
		t.Errorf("d2 does not warn of the blocked adverts: %s", state)
	}
	t.Logf("RESULT lost %d requests: %+v", s.client.Failures(), redundant)
	s.run(t, blockedUnicast.restore)
	s.mustApply(t)
	s.awaitWell(t)
}

// advise checks that doctor recommends a tracker, with exit status 0, and that its advice can be suppressed.
func (s *site) advise(t *testing.T) {
	doctor := []string{lab.Program("lvs-agent"), "doctor", "--config", filepath.Join(s.Agent.Dir, "d1", "agent.hcl")}
	for _, flags := range [][]string{nil, {"--meant", string(spec.WarningNoTracker)}} {
		output, err := s.D1.Host.Output(t.Context(), slices.Concat(doctor, flags)...)
		if err != nil || strings.Contains(output, "track_scripts") != (flags == nil) {
			t.Errorf("doctor %s: %v: %s", flags, err, output)
		}
	}
}
