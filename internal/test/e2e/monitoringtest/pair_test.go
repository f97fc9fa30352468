package monitoringtest

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

// pair is the shared fixture with d1 active and Prometheus on the client.
type pair struct {
	*fixture.Pair
	*prometheus
}

func newPair(t *testing.T) *pair {
	t.Helper()
	dir := t.TempDir()
	scripts := filepath.Join(dir, "scripts")
	if err := os.Mkdir(scripts, 0o755); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{"gateway": "#!/bin/sh\n[ ! -e \"$1\" ]\n", "told": "#!/bin/sh\n"} {
		if err := os.WriteFile(filepath.Join(scripts, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	options := fmt.Sprintf("resync_interval = \"1s\"\ndrift_policy = \"report\"\nscripts {\n  directory = %q\n  user = \"root\"\n}\n", scripts)
	p := &pair{Pair: fixture.MustPair(t, fixture.Config{Dir: dir, Options: options, Readers: true}, netip.MustParseAddr("192.0.2.100"))}
	for _, d := range p.Directors {
		d.MustStart(t)
		p.configure(t, d)
	}
	p.settle(t)
	return p
}

// watch starts Prometheus.
func (p *pair) watch(t *testing.T) {
	t.Helper()
	tokenFile := filepath.Join(p.Agent.Dir, "token")
	write(t, tokenFile, p.Agent.Token)
	p.prometheus = startPrometheus(t, p.Client, map[string]string{
		"/etc/prometheus/lvs-ca.pem": p.Agent.CA.File(), "/etc/prometheus/lvs-token": tokenFile,
	})
}

// A shared host can stall for a second or two, which must not change any state.
const check = `{"interval":"1s","timeout":"900ms","fall":3,"rise":1,"tcp":{}}`

func (p *pair) configure(t *testing.T, d *director.Director) {
	t.Helper()
	priority := map[*director.Director]int{p.D1: 150, p.D2: 100}[d]
	program := func(name string) string { return filepath.Join(p.Agent.Dir, "scripts", name) }
	for _, object := range []struct{ path, text string }{
		{"ipvs-settings", settings},
		// The tests share the guest's only CPU, so on a busy host, two runs in a row can time out.
		{"check-scripts/gateway", fmt.Sprintf(`{"command":[%q,%q],"interval":"3s","fall":4,"rise":1}`, program("gateway"), p.noGateway(d))},
		{"vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"1s",
			"virtual_addresses":["192.0.2.100/24"],"track_scripts":{"gateway":{}},"notify":{"log":{"command":[%q]}}}`, priority, program("told"))},
		{"virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"dr","health_check":` + check + `}`},
		{"virtual-servers/web/real-servers/192.0.2.21:80", `{}`},
		{"virtual-servers/web/real-servers/192.0.2.22:80", `{}`},
	} {
		d.MustCall(t, http.MethodPut, "/v1/"+object.path, object.text)
	}
}

const settings = `{"connection_sync":{"interface":"eth0"}}`

// noGateway returns the path of a file whose existence makes the director's check script fail.
func (p *pair) noGateway(d *director.Director) string {
	return filepath.Join(p.Agent.Dir, "no-gateway-"+d.Host.Name())
}

// settle waits until only d1 is active and all servers are up.
func (p *pair) settle(t *testing.T) {
	t.Helper()
	lab.Eventually(t, "d1 alone is active, and all servers are up", func() bool {
		// If the host stalls the guest for 5 s, the agent closes a connection that has not sent its request yet.
		_, one, _ := p.D1.Call(t.Context(), http.MethodGet, "/v1/status", "")
		_, two, _ := p.D2.Call(t.Context(), http.MethodGet, "/v1/status", "")

		return strings.Contains(one, `"state":"active"`) && strings.Contains(two, `"state":"backup"`) &&
			strings.Count(one, `"healthy":true`) == 2 && strings.Count(two, `"healthy":true`) == 2
	})
}

func status(t *testing.T, d *director.Director) string {
	t.Helper()
	return d.MustCall(t, http.MethodGet, "/v1/status", "")
}

// shell runs a script on a director. It stops at the first command that fails.
func shell(t *testing.T, d *director.Director, script string) {
	t.Helper()
	if output, err := d.Host.Command(context.WithoutCancel(t.Context()), "sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, output)
	}
}
