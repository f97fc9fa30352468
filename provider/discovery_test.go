package provider

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func discoveryConfig(service, group string) string {
	return fmt.Sprintf(`resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  %s
}
resource "lvs_real_server_group" "web" {
  virtual_server = lvs_virtual_server.web.name
  %s
}
`, service, group)
}

const fencing = "on_failure = \"remove\"\ndrain_timeout = \"0s\""

func TestDiscoveryRuleIsManagedAndItsServersAreNot(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "web.json")
	list := func(targets string) {
		if err := os.WriteFile(file, []byte(`[{"targets":[`+targets+`]}]`), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	directors := newDirectorsWith(t, fmt.Sprintf("tracked_files = [%q]", file), "d1", "d2")
	w := terraformWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	rule := fmt.Sprintf(`discovery = { file = %q, networks = ["192.0.2.0/24", "2001:DB8::/64"], interval = "1000ms" }`, file)
	apply := func(config, output string) {
		t.Helper()
		w.write(t, "resource.tf", config)
		w.mustPrint(t, output, "apply", "-auto-approve")
	}

	list("")
	apply(discoveryConfig("", rule), "no real servers are found")
	list(`"192.0.2.21:80", "192.0.2.22:80"`)
	for _, d := range directors {
		for began := time.Now(); d.store.Desired().RealServers.Count() < 2 && time.Since(began) < time.Minute; {
			time.Sleep(50 * time.Millisecond)
		}
	}
	wantBothServing(t, "after the file has changed", directors)
	w.must(t, "plan", "-detailed-exitcode")
	apply(discoveryConfig("", rule)+`data "lvs_virtual_server" "web" { name = "web" }
output "found" { value = join(",", keys(data.lvs_virtual_server.web.directors.d2.real_servers)) }`, "192.0.2.21:80,192.0.2.22:80")

	changed := *directors["d2"].store.Desired().Groups["web"].Discovery
	changed.RemoveAfter = spec.Duration(time.Hour)
	directors["d2"].change(spec.KindRealServerGroup, "web", spec.RealServerGroup{Discovery: &changed})
	apply(discoveryConfig("", rule), "remove_after=")
	if got := directors["d2"].store.Desired().Groups["web"].Discovery.RemoveAfter; got != spec.DefaultDiscovery().RemoveAfter {
		t.Errorf("remove_after is still %s", got)
	}

	w.must(t, "state", "rm", "lvs_real_server_group.web")
	apply(discoveryConfig("", strings.Replace(rule, "DB8", "db8", 1))+"import {\n to = lvs_real_server_group.web\n id = \"web\"\n}", "1 imported, 0 added, 0 changed")

	apply(discoveryConfig("", `servers = { "192.0.2.21:80" = {}, "192.0.2.22:80" = {} }`), "1 changed")
	w.write(t, "resource.tf", discoveryConfig("", strings.Replace(rule, "192.0.2.0", "192.0.3.0", 1)))
	w.wantError(t, "outside discovery.networks", "apply", "-auto-approve")
	apply(discoveryConfig("", rule), "1 changed")
	wantBothServing(t, "after switching twice", directors)

	w.write(t, "resource.tf", discoveryConfig(fencing, rule))
	w.wantError(t, "fenced", "apply", "-auto-approve")
	w.write(t, "resource.tf", discoveryConfig("", rule))
	w.must(t, "destroy", "-auto-approve")
	for name, d := range directors {
		if is := d.store.Desired(); is.Objects()+len(is.Groups) > 0 {
			t.Errorf("%s still has %+v", name, is)
		}
	}
}

func TestPlanRejectsAnInvalidDiscoveryRule(t *testing.T) {
	t.Parallel()
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(newDirectors(t, "d1")))
	const valid = `discovery = { networks = ["10.0.0.0/8"], dns = { name = "web.test", port = 80, resolvers = ["127.0.0.1:1"] } }`
	for _, c := range [][3]string{
		{valid, "", "exactly one of servers and discovery"},
		{"discovery", "servers = {}\ndiscovery", "exactly one of servers and discovery"},
		{"dns =", `file = "/web.json", dns =`, "exactly one of dns and file"},
		{`"10.0.0.0/8"`, "", "list 1 to 100 networks"},
		{"10.0.0.0/8", "10.0.0.1/8", "write 10.0.0.0/8"},
		{"10.0.0.0/8", "10.0.0.0", "not a network"},
		{"10.0.0.0/8", "2001:db8::/64", "no network can contain"},
		{"web.test", "web..test", "not a domain name"},
		{"port = 80", `type = "SRV", port = 80`, "their own ports"},
		{"port = 80", "port = 8080", "the service's port 80"},
		{"127.0.0.1:1", "ns.test", "not the address of a DNS server"},
		{"dns =", `remove_after = "0s", dns =`, "use 1s to 24h"},
	} {
		w.write(t, "resource.tf", discoveryConfig("", replaceOnce(t, valid, c[0], c[1])))
		w.wantError(t, c[2], "plan")
	}
	w.write(t, "resource.tf", discoveryConfig(fencing, valid))
	w.wantError(t, "fenced", "plan")
}

func TestDiscoveryRuleMayBeUnknownAtPlan(t *testing.T) {
	t.Parallel()
	w := terraformWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(newDirectors(t, "d1")))
	const later = `resource "terraform_data" "later" {
  input = { networks = ["10.0.0.0/8"], dns = { name = "web.test", type = "A", port = 80, resolvers = ["127.0.0.1:1"] } }
}
locals { v = terraform_data.later.output }
`
	for _, rule := range []string{
		"local.v", "{ networks = local.v.networks, dns = local.v.dns }",
		"{ networks = [local.v.networks[0]], dns = { name = local.v.dns.name, type = local.v.dns.type, port = local.v.dns.port, resolvers = [local.v.dns.resolvers[0]] } }",
	} {
		w.write(t, "resource.tf", later+discoveryConfig("", "discovery = "+rule))
		w.mustPrint(t, "no real servers are found", "apply", "-auto-approve")
		w.must(t, "destroy", "-auto-approve")
	}
}
