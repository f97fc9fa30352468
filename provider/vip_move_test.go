package provider

import (
	"context"
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// vipObject returns the VRRP instance "a" or "b", or the anycast address "x" or "y". Addresses are given by their last byte.
func vipObject(name, more string, hosts ...int) string {
	list := func(suffix string) (text string) {
		for _, host := range hosts {
			text += fmt.Sprintf(`"192.0.2.%d%s",`, host, suffix)
		}
		return text
	}
	if name >= "x" {
		return fmt.Sprintf(`resource "lvs_anycast_address" %[1]q {
  name           = %[1]q
  addresses      = [%[2]s]
  advertise_by   = "kernel_route"
  withdraw_delay = "0s"
  %[3]s
}
`, name, list(""), more)
	}
	return fmt.Sprintf(`resource "lvs_vrrp_instance" %[1]q {
  name              = %[1]q
  virtual_router_id = %[2]d
  interface         = "eth0"
  virtual_addresses = [%[3]s]
  %[4]s
}
`, name, name[0], list("/24"), more)
}

const (
	afterA, afterB = "depends_on = [lvs_vrrp_instance.a]", "depends_on = [lvs_vrrp_instance.b]"

	servicesOnBothVIPs = `resource "lvs_virtual_server" "web" {
  count             = 2
  name              = "web${count.index}"
  address           = "192.0.2.10${count.index}"
  port              = 80
  forwarding_method = "dr"
  scheduler         = "mh"
  scheduler_flags   = ["mh-fallback"]
}
resource "lvs_real_server" "web" {
  count          = 2
  virtual_server = lvs_virtual_server.web[count.index].name
  address        = "192.0.2.21"
  port           = 80
}
`
)

// movingSite is a real agent that holds 192.0.2.101.
type movingSite struct {
	workspace
	agent *client.Client
}

func newMovingSite(t *testing.T, config string) movingSite {
	t.Helper()
	return newMovingSiteIn(t, quickWorkspace, config)
}

func newMovingSiteIn(t *testing.T, open workspaceFunc, config string) movingSite {
	t.Helper()
	agent, block := oneAgent(t)
	s := movingSite{open(t, "", ""), agent}
	s.write(t, "main.tf", "terraform {\nrequired_providers { lvs = { source = \"lvs-director/lvs\" } }\n}\n"+block(""))
	s.run(t, config, "apply", "-auto-approve")
	lab.Eventually(t, "the VIP is held", s.holds)
	return s
}

func (s movingSite) holds() bool {
	snapshot, err := s.agent.Snapshot(context.Background())
	return err == nil && serving.Holds(snapshot, netip.MustParseAddr("192.0.2.101"))
}

// keepHolding fails the test if the VIP is ever missing from now on.
func (s movingSite) keepHolding(t *testing.T) {
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for ; t.Context().Err() == nil; time.Sleep(20 * time.Millisecond) {
			if !s.holds() {
				t.Error("no object holds the VIP")
				return
			}
		}
	})
	t.Cleanup(watcher.Wait)
}

func (s movingSite) wantSettled(t *testing.T) {
	t.Helper()
	s.must(t, "plan", "-detailed-exitcode")
	if snapshot, err := s.agent.Snapshot(t.Context()); err != nil || snapshot.MovesVIPs {
		t.Errorf("the move is incomplete: %+v, %v", snapshot, err)
	}
}

func TestVIPMoves(t *testing.T) {
	t.Parallel()
	both, apart := vipObject("a", "", 100, 101), vipObject("a", "", 100)+vipObject("b", "", 101)
	for name, c := range map[string]struct {
		before, after string
		long          bool
	}{
		"old first": {both, vipObject("a", "", 100) + vipObject("b", afterA, 101), false},
		"new first": {both, vipObject("a", afterB, 100) + vipObject("b", "", 101), false},
		"swap":      {apart, vipObject("a", "", 101) + vipObject("b", "", 100), true},
		"merge":     {vipObject("a", "", 100) + vipObject("b", afterA, 101), both, true},
		"replace":   {both, vipObject("b", "", 100, 101), true},
		"services":  {servicesOnBothVIPs + both, servicesOnBothVIPs + apart, true},
		"anycast":   {servicesOnBothVIPs + vipObject("x", "", 100, 101), servicesOnBothVIPs + vipObject("x", "", 100) + vipObject("y", "", 101), true},
		"to BGP":    {servicesOnBothVIPs + both, servicesOnBothVIPs + vipObject("a", "", 100) + vipObject("x", afterA, 101), true},
	} {
		t.Run(name, func(t *testing.T) {
			if c.long {
				testmark.Long(t)
			}
			t.Parallel()
			s := newMovingSite(t, c.before)
			s.keepHolding(t)
			s.run(t, c.after, "plan", "-out=saved")
			s.must(t, "apply", "-parallelism=1", "saved")
			s.wantSettled(t)
		})
	}
}

func TestFailedVIPMoveKeepsTheVIP(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	s := newMovingSite(t, vipObject("a", "", 100, 101))
	s.keepHolding(t)
	const inFault = "\ntrack_interfaces = { eth0 = { inverse = true } }\ntimeouts = { create = \"3s\" }"
	s.write(t, "resource.tf", vipObject("a", "", 100)+vipObject("b", afterA+inFault, 101))
	if output, code := s.terraform(t, "apply", "-auto-approve"); code == 0 || !strings.Contains(output, "192.0.2.101 stays in") {
		t.Fatalf("exit status %d:\n%s", code, output)
	}
	s.run(t, vipObject("a", "", 100)+vipObject("b", afterA, 101), "apply", "-auto-approve")
	s.wantSettled(t)
}

func TestDiscardedVIPMove(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	s := newMovingSiteIn(t, terraformWorkspace, vipObject("a", "", 100, 101))
	s.run(t, vipObject("a", "", 100)+vipObject("b", "", 101), "plan")
	s.must(t, "plan", "-target=lvs_vrrp_instance.b", "-out=half")
	if output, code := s.terraform(t, "apply", "half"); code == 0 || !strings.Contains(output, "belongs to") {
		t.Fatalf("half of the move: exit status %d:\n%s", code, output)
	}
	s.run(t, vipObject("a", "", 100), "plan", "-out=removal")
	if output, code := s.terraform(t, "apply", "removal"); code == 0 || !strings.Contains(output, "plan_id") || !s.holds() {
		t.Fatalf("the saved removal: exit status %d:\n%s", code, output)
	}
	if s.must(t, "apply", "-auto-approve"); s.holds() {
		t.Error("the discarded plan keeps the VIP from a plain apply")
	}
	s.wantSettled(t)
}
