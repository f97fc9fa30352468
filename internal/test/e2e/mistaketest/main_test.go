// Package mistaketest applies mistakes with Terraform and causes outages, on a real kernel and under a client's traffic.
// With -v, it prints what each one cost and what the status reported.
package mistaketest

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "mistaketest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm, lab.NeedIptables)
}

// A family fills in the placeholders of configurations and commands. The client's address is routed, through host c.
var (
	ipv4 = []string{"{vip}", "10.77.0.100", "{bits}", "24", "{short}", "8", "{host}", "32", "{first}", "", "{net}", "10.77.0.",
		"{client}", "10.88.0.1", "{clients}", "10.88.0.0/16", "{[}", "", "{]}", "", "{iptables}", "iptables-legacy", "{multicast}", "224.0.0.18", "{-6}", "-4"}
	ipv6 = []string{"{vip}", "2001:db8::100", "{bits}", "64", "{short}", "32", "{host}", "128", "{first}", `"fe80::51/64", `, "{net}", "2001:db8::",
		"{client}", "2001:db8:88::1", "{clients}", "2001:db8:88::/48", "{[}", "[", "{]}", "]", "{iptables}", "ip6tables-legacy", "{multicast}", "ff02::12", "{-6}", "-6"}
)

const instance = `
terraform {
  required_providers { lvs = { source = "lvs-director/lvs" } }
}
variable "token" {}
variable "ca_cert_file" {}
provider "lvs" {
  directors    = { d1 = { endpoint = "https://10.77.0.11:8443" }, d2 = { endpoint = "https://10.77.0.12:8443" } }
  token        = var.token
  ca_cert_file = var.ca_cert_file
}
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 51
  interface         = "eth0"
  virtual_addresses = [{first}"{vip}/{bits}"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  # instance
}
`

const service = `
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "{vip}"
  port              = 80
  forwarding_method = "dr"
  health_check      = { tcp = {}, interval = "2s", timeout = "1900ms" }
  # service
}
resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  servers = {
    "{[}{net}21{]}:80" = { weight = 1 }
    "{[}{net}22{]}:80" = { weight = 1 }
    # servers
  }
}
resource "lvs_ipvs_settings" "all" {
  connection_sync = { interface = "eth0" }
  # settings
}
`

// site is a pair that serves a client. Server rs3 lacks the VIP.
type site struct {
	*fixture.Pair
	family    *strings.Replacer
	base      string
	terraform *director.Terraform
	client    *traffic.Probe
	hosts     map[string]*lab.Host
}

// newSite applies a configuration. Without a virtual server, each director runs a web server.
func newSite(t *testing.T, family []string, configuration string) *site {
	t.Helper()
	s := &site{family: strings.NewReplacer(family...), base: configuration}
	vip := netip.MustParseAddr(s.family.Replace("{vip}"))
	s.Pair = fixture.MustPair(t, fixture.Config{Subnet: netip.MustParsePrefix("10.77.0.0/24"), IPv6: vip.Is6(), Readers: true}, vip)
	rs3, err := s.AddServer(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s.hosts = map[string]*lab.Host{"c": s.Client, "d1": s.D1.Host, "d2": s.D2.Host, "rs1": s.RS1.Host, "rs2": s.RS2.Host, "rs3": rs3.Host}
	s.run(t, `c: sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2
		c: ip address add {client}/{host} dev lo
		c: ip route add {vip} dev eth0 src {client}
		d1 d2 rs1 rs2 rs3: ip route add default via {net}1`)
	if !strings.Contains(configuration, "lvs_virtual_server") {
		traffic.ServeWeb(t, s.D1.Host, 80)
		traffic.ServeWeb(t, s.D2.Host, 80)
	}
	s.MustStart(t)
	binary, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	if err == nil {
		s.terraform, err = director.DevelopTerraform(s.Client, binary, lab.Program("terraform-provider-lvs"), t.TempDir(), s.SharedDir, s.TerraformVariables())
	}
	if err != nil {
		t.Fatal(err)
	}
	s.mustApply(t)
	lab.Eventually(t, "d1 has the VIP", func() bool { has, _ := s.D1.Host.Has(vip); return has })
	s.client = traffic.NewProbe(s.Client, netip.AddrPortFrom(vip, 80), 100*time.Millisecond)
	lab.Background(t, s.client.Run)
	s.awaitWell(t)
	return s
}

// run runs lines of the form "HOSTS: COMMAND".
func (s *site) run(t *testing.T, script string) {
	t.Helper()
	for line := range strings.Lines(s.family.Replace(script)) {
		hosts, command, _ := strings.Cut(line, ": ")
		for name := range strings.FieldsSeq(hosts) {
			if output, err := s.hosts[name].Output(t.Context(), strings.Fields(command)...); err != nil {
				t.Fatalf("%s: %s: %v: %s", name, command, err, output)
			}
		}
	}
}

// write saves the configuration with some replacements, given as pairs.
func (s *site) write(t *testing.T, edit ...string) {
	t.Helper()
	text := s.family.Replace(strings.NewReplacer(edit...).Replace(s.base))
	if err := os.WriteFile(filepath.Join(s.terraform.Dir(), "main.tf"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// apply returns Terraform's output on one line.
func (s *site) apply(ctx context.Context) (string, error) {
	output, err := s.terraform.Run(ctx, "apply", "-auto-approve")
	return strings.Join(strings.Fields(output), " "), err
}

func (s *site) mustApply(t *testing.T, edit ...string) string {
	t.Helper()
	s.write(t, edit...)
	output, err := s.apply(t.Context())
	if err != nil {
		t.Fatalf("apply: %v: %s", err, output)
	}
	return output
}

// verdict returns the backup's verdicts on the cluster and on the object web.
func (s *site) verdict(t *testing.T) (all spec.Serving, web spec.ServiceVerdict) {
	t.Helper()
	if err := json.Unmarshal([]byte(s.D2.MustCall(t, http.MethodGet, "/v1/serving", "")), &all); err != nil {
		t.Fatal(err)
	}
	if web, balanced := all.Services["web"]; balanced {
		return all, web
	}
	return all, all.VRRPInstances["web"]
}

// awaitWell waits until the client is served, d1 is active, and the status has no problem.
func (s *site) awaitWell(t *testing.T) {
	t.Helper()
	var last spec.Serving
	defer func() {
		if t.Failed() {
			t.Logf("the status: %+v", last)
		}
	}()
	lab.Poll(t, 300*time.Millisecond, "all is well", func() bool {
		var web spec.ServiceVerdict
		last, web = s.verdict(t)
		return last.Problems == nil && web.Path.Verdict != "" && !strings.Contains(web.Path.Detail, "yet") &&
			strings.Contains(s.D1.MustCall(t, http.MethodGet, "/v1/vrrp-instances/web", ""), `"state":"active"`)
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if err := s.client.WaitForAnswers(ctx, 5); err != nil {
		t.Fatalf("the client is not served: %v", err)
	}
}

// inFamilies runs a test with IPv4, and in a full run also with IPv6.
func inFamilies(t *testing.T, test func(t *testing.T, family []string)) {
	testmark.Long(t)
	t.Run("IPv4", func(t *testing.T) { test(t, ipv4) })
	t.Run("IPv6", func(t *testing.T) {
		testmark.Full(t, strings.TrimSuffix(t.Name(), "6")+"4")
		test(t, ipv6)
	})
}
