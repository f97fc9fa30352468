package provider

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
)

// oneServerService is a virtual server with one real server, 10.0.0.21. Its resources have the label, which is also its default name.
type oneServerService struct {
	label, name string
	vip, port   int
	// method defaults to nat. service and servers are more lines for the two resources.
	method, service, servers string
	isSingle                 bool
}

func (s oneServerService) hcl() string {
	kind, server := "lvs_real_server_group", fmt.Sprintf(`servers = { "10.0.0.21:%d" = {} }`, s.port)
	if s.isSingle {
		kind, server = "lvs_real_server", fmt.Sprintf("address = \"10.0.0.21\"\nport = %d", s.port)
	}

	return fmt.Sprintf(`
resource "lvs_virtual_server" %[1]q {
  name              = %[2]q
  address           = "192.0.2.%[3]d"
  port              = 80
  forwarding_method = %[4]q
  %[5]s
}
resource %[6]q %[1]q {
  virtual_server = lvs_virtual_server.%[1]s.name
  %[7]s
  %[8]s
}`, s.label, cmp.Or(s.name, s.label), s.vip, cmp.Or(s.method, "nat"), s.service, kind, server, s.servers)
}

func TestPlanWarnsOfNATServicesThatShareAServerAndPort(t *testing.T) {
	t.Parallel()
	const meant, https = `meant = ["nat_server_shared"]`, `additional_ports = ["443"]`
	type services = []oneServerService
	a, b := oneServerService{label: "a", vip: 100, port: 80}, oneServerService{label: "b", vip: 101, port: 80}
	directB := oneServerService{label: "b", vip: 101, port: 80, method: "dr"}

	for name, test := range map[string]struct {
		// elsewhere is applied by another workspace, and before by this one.
		elsewhere, before, after services
		warns                    bool
	}{
		"both are new":        {after: services{a, b}, warns: true},
		"both exist":          {before: services{a, b}, after: services{a, b}, warns: true},
		"in another state":    {elsewhere: services{a}, after: services{b}, warns: true},
		"a single server":     {after: services{a, {label: "b", vip: 101, port: 80, isSingle: true}}, warns: true},
		"source NAT":          {after: services{a, {label: "b", vip: 101, port: 80, service: "source_nat = {}"}}, warns: true},
		"a preserved port":    {after: services{a, {label: "b", vip: 101, service: https}}, warns: true},
		"one becomes nat":     {before: services{a, directB}, after: services{a, b}, warns: true},
		"another port":        {after: services{a, {label: "b", vip: 101, port: 81}}},
		"other ports kept":    {after: services{{label: "a", vip: 100, port: 81}, {label: "b", vip: 101, service: https}}},
		"another protocol":    {after: services{a, {label: "b", vip: 101, port: 80, service: `protocol = "udp"`}}},
		"direct routing":      {after: services{a, directB}},
		"renamed":             {before: services{a}, after: services{{label: "a", name: "shop", vip: 100, port: 80}}},
		"moved to a new VIP":  {before: services{a}, after: services{{label: "a", vip: 101, port: 80}}},
		"replaced":            {before: services{a}, after: services{{label: "a", name: "shop", vip: 101, port: 80}}},
		"taken over":          {before: services{a}, after: services{{label: "b", vip: 100, port: 80}}},
		"suppressed":          {elsewhere: services{a}, after: services{{label: "b", vip: 101, port: 80, servers: meant}}},
		"a remedy is planned": {elsewhere: services{a}, before: services{b}, after: services{{label: "b", vip: 101, port: 81}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			block := providerBlock(newDirectors(t, "d1", "d2"))
			run := func(w workspace, all services, command ...string) string {
				var config strings.Builder
				for _, s := range all {
					config.WriteString(s.hcl())
				}
				w.write(t, "main.tf", config.String())
				return strings.Join(strings.Fields(w.must(t, command...)), " ")
			}

			w := quickWorkspace(t, "", block)
			if test.elsewhere != nil {
				run(quickWorkspace(t, "", block), test.elsewhere, "apply", "-auto-approve")
			}
			if test.before != nil {
				run(w, test.before, "apply", "-auto-approve")
			}

			plan := run(w, test.after, "plan")
			if test.warns {
				wantPhrases(t, plan, "both forward to 10.0.0.21:", "its own port or address", `"dr" or "tunnel"`, meant)
			} else if strings.Contains(plan, "both forward to") {
				t.Errorf("a false warning: %s", plan)
			}
		})
	}
}
