// Package pairtest tests the built agent on real directors: it kills processes, cuts links, and reads tables with
// ipvsadm. Tests of a single component are in that component's package.
package pairtest

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "pairtest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm, lab.NeedKeepalived, lab.NeedIptables)
}

var vip = netip.MustParsePrefix("192.0.2.100/24")

// pair is the shared fixture with running agents that may execute scripts.
type pair struct {
	*fixture.Pair
	scripts string // the agents' script directory
}

func newPair(t *testing.T) *pair {
	t.Helper()
	dir := t.TempDir()
	p := &pair{scripts: filepath.Join(dir, "scripts")}
	if err := os.Mkdir(p.scripts, 0o755); err != nil {
		t.Fatal(err)
	}
	p.Pair = fixture.MustPair(t, fixture.Config{Dir: dir, Options: fmt.Sprintf(`resync_interval = "1s"
scripts {
  directory = %q
  user = "root"
  allow_inline = true
  cpu_time = "1s"
}`, p.scripts)}, vip.Addr())
	p.MustStart(t)
	return p
}

// put sends a spec that must be accepted.
func put(t *testing.T, d *director.Director, path, body string) {
	t.Helper()
	if status, response := call(t, d, http.MethodPut, path, body); status != http.StatusCreated &&
		status != http.StatusOK {
		t.Fatalf("%s: PUT %s answered %d: %s", d.Host.Name(), path, status, response)
	}
}

func call(t *testing.T, d *director.Director, method, path, body string) (status int, response string) {
	t.Helper()
	status, response, err := d.Call(t.Context(), method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return status, response
}

// configure configures the service and the virtual router on both directors. d1 has the higher priority.
func (p *pair) configure(t *testing.T, instanceOptions string) {
	t.Helper()
	for priority, d := range map[int]*director.Director{150: p.D1, 100: p.D2} {
		put(t, d, "/v1/virtual-servers/web",
			`{"address":"192.0.2.100","port":80,"scheduler":"wrr","forwarding_method":"dr",
			"health_check":{"interval":"500ms","timeout":"400ms","fall":3,"tcp":{}}}`)
		put(t, d, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{"weight":1}`)
		put(t, d, "/v1/virtual-servers/web/real-servers/192.0.2.22:80", `{"weight":3}`)
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"advertisement_interval":"200ms","virtual_addresses":[%q]%s}`, priority, vip, instanceOptions))
	}
	p.wantActive(t, p.D1, p.D2)
	for _, d := range p.Directors {
		wantTable(t, d, 1, 3)
	}
}

// wantActive waits until only the active director has the VIP.
func (p *pair) wantActive(t *testing.T, active, backup *director.Director) {
	t.Helper()
	lab.Eventually(t, active.Host.Name()+" alone holds the VIP", func() bool {
		return holds(t, active) && !holds(t, backup)
	})
}

func holds(t *testing.T, d *director.Director) bool {
	t.Helper()
	addresses, err := d.Host.Addresses()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Contains(addresses, vip)
}

// wantTable waits until ipvsadm prints the service with its servers at these weights.
func wantTable(t *testing.T, d *director.Director, weight1, weight2 int) {
	t.Helper()
	want := fmt.Sprintf("-A -t 192.0.2.100:80 -s wrr\n-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w %d\n-a -t "+
		"192.0.2.100:80 -r 192.0.2.22:80 -g -w %d\n", weight1, weight2)
	var got string
	defer func() {
		if got != want {
			t.Logf("%s has\n%s", d.Host.Name(), got)
		}
	}()
	lab.Eventually(t, fmt.Sprintf("%s has weights %d and %d", d.Host.Name(), weight1, weight2), func() bool {
		got = table(t, d)
		return got == want
	})
}

// table returns a director's table as ipvsadm commands.
func table(t *testing.T, d *director.Director) string {
	t.Helper()
	text, err := d.Table(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func metric(t *testing.T, d *director.Director, name string) string {
	t.Helper()
	value, err := d.Metric(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	return value
}
