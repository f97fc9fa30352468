package provider

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// portUser is a virtual server with two real servers. Those of "old" are single resources, and the others a group.
type portUser struct {
	name string
	port int
	// address defaults to 192.0.2.100, and label to the name.
	address, label string
	// nat keeps the servers on one port. With direct routing, they change together with the service.
	nat bool
	// more has further attributes of the virtual server, and moreOfServers those of single real servers.
	more, moreOfServers string
}

func (u portUser) hcl() string {
	label := cmp.Or(u.label, u.name)
	method, serverPort := "dr", u.port
	if u.nat {
		method, serverPort = "nat", 9000
	}

	service := fmt.Sprintf(`
resource "lvs_virtual_server" %q {
  name              = %q
  address           = %q
  port              = %d
  forwarding_method = %q
  %s
}`, label, u.name, cmp.Or(u.address, "192.0.2.100"), u.port, method, u.more)

	if label == "old" {
		return service + fmt.Sprintf(`
resource "lvs_real_server" "old" {
  for_each       = toset(["192.0.2.21", "192.0.2.22"])
  virtual_server = lvs_virtual_server.old.name
  address        = each.key
  port           = %d
  %s
}`, serverPort, u.moreOfServers)
	}

	return service + fmt.Sprintf(`
resource "lvs_real_server_group" %[1]q {
  virtual_server = lvs_virtual_server.%[1]s.name
  servers        = { "192.0.2.23:%[2]d" = {}, "192.0.2.24:%[2]d" = {} }
}`, label, serverPort)
}

// cutoverCase is an edit of the services on a VIP.
type cutoverCase struct{ before, after []portUser }

// begin applies the services before the edit, and writes the configuration after it.
func (c cutoverCase) begin(t *testing.T) (map[string]*testDirector, workspace) {
	t.Helper()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	write := func(users []portUser) {
		var config strings.Builder
		for _, u := range users {
			config.WriteString(u.hcl())
		}
		w.write(t, "resource.tf", config.String())
	}

	write(c.before)
	w.must(t, "apply", "-auto-approve")
	write(c.after)
	return directors, w
}

// runningPorts returns the port on which each service of a director runs with both of its servers.
func runningPorts(d *testDirector) map[string]int {
	is := d.store.Desired()
	ports := map[string]int{}
	for name, service := range is.VirtualServers {
		servers := is.RealServers[name]
		if stage, staged := is.Stages[name]; staged {
			service, servers = stage.Service, stage.Servers
		}
		if len(servers) == 2 {
			ports[name] = service.Port
		}
	}
	return ports
}

func wantPorts(t *testing.T, directors map[string]*testDirector, users []portUser) {
	t.Helper()
	want := map[string]int{}
	for _, u := range users {
		want[u.name] = u.port
	}

	for _, d := range directors {
		if got := runningPorts(d); !maps.Equal(got, want) {
			t.Errorf("%s runs %v, want %v", d.name, got, want)
		}
	}
}

const (
	afterOldService = "depends_on = [lvs_virtual_server.old]"
	afterOldServers = "depends_on = [lvs_real_server.old]"
)

func TestPlanRejectsACutoverThatCouldStopHalfway(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	oldAt80 := portUser{name: "old", port: 80}
	both := []portUser{oldAt80, {name: "new", port: 8080}}

	for name, c := range map[string]cutoverCase{
		"demote":  {[]portUser{oldAt80}, []portUser{{name: "old", port: 8080}, {name: "new", port: 80}}},
		"promote": {both, []portUser{{name: "new", port: 80}}},
		"swap":    {both, []portUser{{name: "old", port: 8080}, {name: "new", port: 80}}},
		"shift":   {both, []portUser{{name: "old", port: 81}, {name: "new", port: 80}}},
		"another address": {[]portUser{oldAt80},
			[]portUser{{name: "old", port: 80, address: "192.0.2.101"}, {name: "new", port: 80}}},
		"ordered after the service, but not its servers": {[]portUser{oldAt80},
			[]portUser{{name: "old", port: 8080}, {name: "new", port: 80, more: afterOldService}}},
		"ordered backward": {[]portUser{oldAt80},
			[]portUser{{name: "old", port: 8080, more: "depends_on = [lvs_real_server_group.new]"}, {name: "new", port: 80}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, w := c.begin(t)

			output, status := w.terraform(t, "plan")
			if status == 0 {
				// A stall makes a cutover look ordered.
				output, status = w.patient().terraform(t, "plan")
			}
			if status != 1 || !errorWith("To switch without an outage, keep").MatchString(output) {
				t.Errorf("the plan exited with %d:\n%s", status, output)
			}
			wantPorts(t, directors, c.before)
		})
	}
}

func TestOrderedCutoverSucceedsInOneApply(t *testing.T) {
	t.Parallel()
	oldAt80 := portUser{name: "old", port: 80}
	natAt80 := portUser{name: "old", port: 80, nat: true}

	for name, c := range map[string]cutoverCase{
		"after the service": {[]portUser{natAt80},
			[]portUser{{name: "old", port: 8080, nat: true}, {name: "new", port: 80, more: afterOldService}}},
		"after its servers": {[]portUser{oldAt80},
			[]portUser{{name: "old", port: 8080}, {name: "new", port: 80, more: afterOldServers}}},
		"of an existing service": {[]portUser{natAt80, {name: "new", port: 8080}},
			[]portUser{{name: "old", port: 81, nat: true}, {name: "new", port: 80, more: afterOldService}}},
		"from a removed service to a new one": {[]portUser{oldAt80}, []portUser{{name: "new", port: 80}}},
		"to a free port":                      {[]portUser{oldAt80}, []portUser{{name: "old", port: 8080}}},
		"from a replaced service to a new one": {[]portUser{oldAt80},
			[]portUser{{label: "old", name: "legacy", port: 8080}, {name: "new", port: 80}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			directors, w := c.begin(t)

			w.must(t, "apply", "-auto-approve")
			wantPorts(t, directors, c.after)
		})
	}
}

// A plan with -parallelism=1 can look ordered. A plan without verification stands in for it, because its result is certain.
func TestApplyKeepsThePortServedIfTheNewServiceComesTooEarly(t *testing.T) {
	t.Parallel()
	c := cutoverCase{[]portUser{{name: "old", port: 80}}, []portUser{
		{name: "old", port: 8080, moreOfServers: "depends_on = [lvs_virtual_server.gate]"},
		{name: "new", port: 80, more: afterOldService},
		{name: "gate", port: 90},
	}}
	directors, w := c.begin(t)
	unverified := w
	unverified.env = append(slices.Clone(w.env), "LVS_VERIFY_CHANGES=false")
	unverified.must(t, "plan", "-out=saved")

	// The gate delays the servers of "old" until "new" has been planned again.
	arrived := make(chan struct{})
	announce := sync.OnceFunc(func() { close(arrived) })
	directors["d1"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
		isWrite := r.Method == http.MethodPut && !r.URL.Query().Has("dry_run")
		switch name := path.Base(r.URL.Path); {
		case name == "new" && r.Method == http.MethodPut:
			announce()
		case name == "gate" && isWrite:
			select {
			case <-arrived:
			case <-r.Context().Done():
			}
		}
		return false
	})

	output, status := w.terraform(t, "apply", "saved")
	if status != 1 || !errorWith("To switch without an outage, keep").MatchString(output) {
		t.Errorf("the apply exited with %d:\n%s", status, output)
	}
	wantPorts(t, directors, []portUser{{name: "old", port: 80}, {name: "gate", port: 90}})
}

func TestRejectedPromotionNamesAlternativesThatWork(t *testing.T) {
	t.Parallel()
	oldAt80 := portUser{name: "old", port: 80}
	c := cutoverCase{[]portUser{oldAt80, {name: "new", port: 8080, more: afterOldServers}}, []portUser{{name: "new", port: 80}}}
	directors, w := c.begin(t)

	output, _ := w.terraform(t, "plan")
	wantReport(t, output, `keep "old" on its port, and replace its real servers`)
	wantReport(t, output, "terraform destroy -refresh=false")

	w.run(t, strings.NewReplacer(".21", ".23", ".22", ".24").Replace(oldAt80.hcl()), "apply", "-auto-approve")
	wantPorts(t, directors, []portUser{oldAt80})

	w.run(t, portUser{name: "old", port: 8080}.hcl()+c.after[0].hcl(), "destroy", "-auto-approve", "-refresh=false")
	wantPorts(t, directors, nil)
}

func TestMissedCutoverNamesThePortAndASecondApplyCompletesIt(t *testing.T) {
	t.Parallel()
	c := cutoverCase{[]portUser{{name: "old", port: 80, nat: true}}, []portUser{
		{name: "old", port: 8080, nat: true},
		{name: "new", port: 80, more: "depends_on = [lvs_virtual_server.gate]"},
		{name: "gate", port: 90},
	}}
	directors, w := c.begin(t)
	unverified := w
	unverified.env = append(slices.Clone(w.env), "LVS_VERIFY_CHANGES=false")
	unverified.must(t, "plan", "-out=saved")

	// The gate delays "new" until "old" has passed the guard. The write of "old" then waits for the second dry run of "new", which
	// is that of its create. The last one is rejected here, so that the write cannot overtake it.
	passed, tried := make(chan struct{}), make(chan struct{})
	announce := sync.OnceFunc(func() { close(passed) })
	var dryRuns atomic.Int32
	for _, d := range directors {
		d.setFault(func(response http.ResponseWriter, r *http.Request) bool {
			await := func(event <-chan struct{}) {
				select {
				case <-event:
				case <-r.Context().Done():
				}
			}

			isWrite := r.Method == http.MethodPut && !r.URL.Query().Has("dry_run")
			switch name := path.Base(r.URL.Path); {
			case name == "gate" && isWrite:
				await(passed)
			case name == "old" && isWrite:
				announce()
				await(tried)
			case name == "new" && r.Method == http.MethodPut && int(dryRuns.Add(1)) == 2*len(directors):
				defer close(tried)
				return failRequests(http.MethodPut, http.StatusConflict, `{"status":409,"detail":"taken"}`)(response, r)
			}
			return false
		})
	}

	output, _ := w.terraform(t, "apply", "saved")
	wantReport(t, output, "Error: Virtual Server new Did Not Get tcp:192.0.2.100:80")
	wantPorts(t, directors, []portUser{{name: "old", port: 8080}, {name: "gate", port: 90}})

	w.must(t, "apply", "-auto-approve")
	wantPorts(t, directors, c.after)
}
