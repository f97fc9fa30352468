package provider

import (
	flags "flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var moves = flags.Int("moves", 9, "how many random changes of a configuration TestMovesTakeNothingOutOfService applies")

// layout is a configuration of one service. Changes rename its resources, and the service has to keep running.
type layout struct {
	service string // name of the virtual server
	early   bool   // create_before_destroy
	plain   bool   // recommended = false
	form    string // how the servers are written: for_each, count or group
	suffix  int    // of the keys
	servers []int  // last bytes of the servers' addresses
}

func (l layout) String() string {
	return fmt.Sprintf("service %s, %s with keys …%d, create before destroy: %t, servers %v", l.service, l.form,
		l.suffix, l.early, l.servers)
}

func (l layout) hcl() string {
	lifecycle := ""
	if l.early {
		lifecycle = "lifecycle {\n    create_before_destroy = true\n  }"
	}
	var servers []string
	for _, n := range l.servers {
		servers = append(servers, fmt.Sprintf("k%d-%d = \"192.0.2.%d\"", n, l.suffix, n))
	}
	config := fmt.Sprintf(`locals { servers = { %s } }
resource "lvs_virtual_server" "web" {
  for_each          = toset(["s%d"])
  name              = %q
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
  recommended       = %t
  %s
}
`, strings.Join(servers, ", "), l.suffix, l.service, !l.plain, lifecycle)
	service := fmt.Sprintf("lvs_virtual_server.web[\"s%d\"].name", l.suffix)
	if l.form == "group" {
		return config + fmt.Sprintf(`resource "lvs_real_server_group" "web" {
  for_each       = toset(["g%d"])
  virtual_server = %s
  servers        = { for address in values(local.servers) : "${address}:80" => {} }
  %s
}`, l.suffix, service, lifecycle)
	}
	loop, address := "for_each = local.servers", "each.value"
	if l.form == "count" {
		loop, address = "count = length(local.servers)", "values(local.servers)[count.index]"
	}
	return config + fmt.Sprintf(`resource "lvs_real_server" "web" {
  %s
  virtual_server = %s
  address        = %s
  port           = 80
  %s
}`, loop, service, address, lifecycle)
}

// change returns another layout with a few changes of the kind that people make.
func (l layout) change(random *rand.Rand) layout {
	l.servers = slices.Clone(l.servers)
	if random.IntN(2) == 0 {
		l.suffix++
	}
	if random.IntN(3) == 0 {
		l.service = fmt.Sprintf("web%d", random.IntN(3))
	}
	if random.IntN(3) == 0 {
		l.form = []string{"for_each", "count", "group"}[random.IntN(3)]
	}
	if random.IntN(2) == 0 {
		at := random.IntN(len(l.servers))
		l.servers = slices.Delete(l.servers, at, at+1)
	}
	for next := 10 + random.IntN(90); random.IntN(3) > 0 || len(l.servers) < 3; next = 10 + random.IntN(90) {
		if !slices.Contains(l.servers, next) {
			l.servers = slices.Insert(l.servers, random.IntN(len(l.servers)+1), next)
		}
	}
	return l
}

// serviceWatch checks after each request that every server which has to stay in service does.
type serviceWatch struct {
	mu   sync.Mutex
	stay []int
	out  map[string]bool
}

func (w *serviceWatch) check(d *testDirector) {
	w.mu.Lock()
	defer w.mu.Unlock()
	desired := d.store.Desired()
	for _, n := range w.stay {
		served := false
		for name := range desired.VirtualServers {
			key := spec.ServerKey{VirtualServer: name, Address: addressPortOf(fmt.Sprintf("192.0.2.%d:80", n))}
			_, exists := desired.RealServers.Get(key)
			served = served || exists
		}
		if !served {
			w.out[fmt.Sprintf("%s: 192.0.2.%d", d.name, n)] = true
		}
	}
}

// For clients a service stays the same under any name in Terraform. So every server that a configuration has before and
// after a change stays in service throughout.
func TestMovesTakeNothingOutOfService(t *testing.T) {
	t.Parallel()
	for i, form := range []string{"for_each", "count", "group"} {
		t.Run(form, func(t *testing.T) {
			if form != "for_each" {
				testmark.Long(t)
			}
			t.Parallel()
			random := rand.New(rand.NewPCG(14, uint64(i)))
			directors := newDirectors(t, "d1", "d2")
			seen := &serviceWatch{out: map[string]bool{}}
			for _, d := range directors {
				d.mu.Lock()
				d.onResponse = func() { seen.check(d) }
				d.mu.Unlock()
			}
			is := layout{service: "web0", form: form, early: random.IntN(2) == 0,
				servers: []int{21, 22, 23, 24, 25, 26}}
			w := quickWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
			w.write(t, "resource.tf", is.hcl())
			w.must(t, "apply", "-auto-approve")
			for range *moves / 3 {
				next := is.change(random)
				seen.mu.Lock()
				seen.stay = slices.DeleteFunc(slices.Clone(is.servers), func(n int) bool {
					return !slices.Contains(next.servers, n)
				})
				seen.mu.Unlock()
				parallelism := []string{"1", "2", "10"}[random.IntN(3)]
				w.write(t, "resource.tf", next.hcl())
				output, status := w.terraform(t, "apply", "-auto-approve", "-parallelism="+parallelism)
				if status != 0 || len(seen.out) > 0 {
					t.Fatalf("from %s\nto %s\nwith -parallelism=%s it ended with %d, out of service were %v:\n%s", is,
						next, parallelism, status, seen.out, output)
				}
				for _, d := range directors {
					if n := d.store.Desired().RealServers.Count(); n != len(next.servers) {
						t.Fatalf("from %s\nto %s\n%s has %d servers", is, next, d.name, n)
					}
				}
				is = next
			}
			if output := w.must(t, "plan"); !strings.Contains(output, "No changes.") {
				t.Errorf("the plan after all says:\n%s", output)
			}
			seen.mu.Lock()
			seen.stay = nil
			seen.mu.Unlock()
			w.must(t, "destroy", "-auto-approve")
			for _, d := range directors {
				if left := d.store.Desired(); len(left.VirtualServers)+left.RealServers.Count() > 0 {
					t.Errorf("%s has after the destroy: %v", d.name, left)
				}
			}
		})
	}
}

// The plan of one configuration cannot see resources of another one, nor unknown values.
func TestServersBecomeAGroupAndBackInAServiceOfAnotherConfiguration(t *testing.T) {
	t.Parallel()
	directors, seen := newDirectors(t, "d1", "d2"), &serviceWatch{out: map[string]bool{}}
	for _, d := range directors {
		service := spec.DefaultVirtualServer()
		service.Address, service.Port, service.ForwardingMethod = addressOf("192.0.2.100"), 80, spec.DirectRouting
		d.change(spec.KindVirtualServer, "web", service)
		d.mu.Lock()
		d.onResponse = func() { seen.check(d) }
		d.mu.Unlock()
	}
	w := terraformWorkspace(t, "../examples/resources/lvs_virtual_server", providerBlock(directors))
	servers := func(form string) string {
		is := twoServers()
		is.form = form
		all := is.hcl()
		service, server := strings.Index(all, `resource "lvs_virtual_server"`), strings.Index(all,
			`resource "lvs_real_server`)
		return strings.ReplaceAll(all[:service]+all[server:], `lvs_virtual_server.web["s0"].name`, `"web"`)
	}
	for _, form := range []string{"for_each", "group", "count"} {
		w.write(t, "resource.tf", servers(form))
		if output := w.patient().must(t, "plan"); strings.Contains(output, "Warning: ") {
			t.Errorf("the plan for %s warns:\n%s", form, output)
		}
		late := strings.NewReplacer("=> {}", "=> { weight = terraform_data.late.output }", "port           = 80",
			"port = 80\nweight = terraform_data.late.output")
		w.write(t, "resource.tf", late.Replace(servers(form))+
			fmt.Sprintf("\nresource \"terraform_data\" \"late\" {\n  triggers_replace = %q\n  input = 7\n}", form))
		w.must(t, "apply", "-auto-approve")
		seen.mu.Lock()
		seen.stay = twoServers().servers
		seen.mu.Unlock()
	}
	if len(seen.out) > 0 {
		t.Errorf("out of service were %v", seen.out)
	}
	directors["d1"].change(spec.KindRealServer, "web/192.0.2.29:80", spec.DefaultRealServer())
	w.write(t, "resource.tf", servers("group"))
	if output := w.must(t, "plan"); !strings.Contains(output, `real server group "web" already exists on d1`) {
		t.Errorf("the plan for a group over somebody else's server says:\n%s", output)
	}
}
