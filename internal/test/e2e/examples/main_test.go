// Package examples applies the configurations of examples/ with the real terraform to real directors, sends traffic
// through them, and destroys them again.
package examples

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "examples"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	// A guest has one processor, and these tests wait most of the time.
	if err := flag.Set("test.parallel", "2"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}

	// The short test is part of `make test`, so it needs no more than the demo.
	flag.Parse()
	needs := []lab.Need{lab.NeedIPVS, lab.NeedIPVSAdm}
	if testmark.RunsLong() {
		needs = append(needs, lab.NeedKeepalived, lab.NeedIptables, lab.NeedRedis)
	}
	lab.Main(m, needs...)
}

// deployment is the shared fixture with one example installed on the client.
type deployment struct {
	*fixture.Pair
	tf *director.Terraform
	// servers are those that a check cuts off.
	servers []*lab.Host
	// writer is the index of the server that Patroni reports as the primary.
	writer atomic.Int32
	// settled is set by wantSettled, and cleared by any later Terraform command but destroy.
	settled bool
}

// newDeployment makes the network, and installs the agents and the example with these variables. It starts no agent.
func newDeployment(t *testing.T, example string, variables map[string]string) *deployment {
	t.Helper()
	return newDeploymentOf(t, filepath.Join(dir, example), fixture.Config{IPv6: true, Readers: true}, variables)
}

// newDeploymentOf is newDeployment for any configuration. The test fails unless it ends with wantSettled.
func newDeploymentOf(t *testing.T, configuration string, config fixture.Config, variables map[string]string) *deployment {
	t.Helper()
	s := &deployment{Pair: fixture.MustPair(t, config)}

	// The servers have stopped by then, so a cleanup cannot make the check itself.
	t.Cleanup(func() {
		if !s.settled && !t.Failed() {
			t.Error("the test does not end with wantSettled")
		}
	})

	terraform, err := exec.LookPath(cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	if err != nil {
		t.Fatal(err)
	}
	all := s.TerraformVariables()
	maps.Copy(all, variables)
	s.tf, err = director.DevelopTerraform(s.Client, terraform, lab.Program("terraform-provider-lvs"),
		configuration, s.SharedDir, all)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

const dir = "../../../../examples"

// web adds a host that responds to HTTP with its name on these ports. It is a real server of the virtual addresses by direct
// routing.
func web(t *testing.T, n *lab.Network, name, address string, ports []uint16, vips ...string) *lab.Host {
	t.Helper()
	h := n.Host(t, name, address)
	for _, vip := range vips {
		if err := h.RealServerDR(netip.MustParseAddr(vip)); err != nil {
			t.Fatal(err)
		}
	}
	for _, port := range ports {
		traffic.ServeWeb(t, h, port)
	}
	return h
}

// terraform runs a command that has to succeed.
func (s *deployment) terraform(t *testing.T, arguments ...string) {
	t.Helper()
	s.settled = s.settled && arguments[0] == "destroy"
	if output, err := s.tf.Run(t.Context(), arguments...); err != nil {
		t.Fatalf("terraform %v: %v\n%s", arguments, err, output)
	}
}

// wantHealthy checks that doctor finds nothing wrong with the directors.
func (s *deployment) wantHealthy(t *testing.T) {
	t.Helper()
	for _, d := range s.Directors {
		// The backup can win the first election, and then takes seconds to hand over. Users wait for that too.
		if err := lab.Await(t.Context(), func() error { return d.CheckStatus(t.Context()) }); err != nil {
			t.Error(err)
		}

		file := filepath.Join(s.Agent.Dir, d.Host.Name(), "agent.hcl")
		if output, err := d.Host.Output(t.Context(), s.Agent.Binary, "doctor", "--config", file); err != nil {
			t.Errorf("%v\n%s", err, output)
		}
	}
}

// wantSettled checks that status --check passes, and that a plan has neither changes nor warnings.
func (s *deployment) wantSettled(t *testing.T) {
	t.Helper()
	s.MustSettle(t, s.tf)
	s.settled = true
}

// wantResponses sends requests from the client until each of these servers has responded. No other server may respond.
func (s *deployment) wantResponses(t *testing.T, target string, names ...string) {
	t.Helper()
	probe := traffic.NewProbe(s.Client, netip.MustParseAddrPort(target), 50*time.Millisecond)
	stop := lab.Background(t, probe.Run)
	defer stop()
	lab.Eventually(t, fmt.Sprintf("%s is answered by %v", target, names), func() bool {
		responses := probe.Answers()
		return !slices.ContainsFunc(names, func(name string) bool { return responses[name] == 0 })
	})
	for name := range probe.Answers() {
		if !slices.Contains(names, name) {
			t.Errorf("%s was answered by %s, too", target, name)
		}
	}
}

// firstToRespond sends requests from the client until a server responds, and returns its name.
func (s *deployment) firstToRespond(t *testing.T, target string) string {
	t.Helper()
	probe := traffic.NewProbe(s.Client, netip.MustParseAddrPort(target), 50*time.Millisecond)
	stop := lab.Background(t, probe.Run)
	defer stop()
	lab.Eventually(t, target+" is answered", func() bool { return len(probe.Answers()) > 0 })
	responses := probe.Answers()
	if len(responses) > 1 {
		t.Errorf("%s is answered by several: %v", target, responses)
	}
	return slices.Sorted(maps.Keys(responses))[0]
}

// wantActive waits until one director has the addresses and the other has none of them.
func wantActive(t *testing.T, active, backup *director.Director, addresses ...string) {
	t.Helper()
	lab.Eventually(t, fmt.Sprintf("%s alone has %v", active.Host.Name(), addresses), func() bool {
		for _, address := range addresses {
			if !has(t, active, address) || has(t, backup, address) {
				return false
			}
		}
		return true
	})
}

func has(t *testing.T, d *director.Director, address string) bool {
	t.Helper()
	found, err := d.Host.Has(netip.MustParseAddr(address))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// failover has a director hand an instance over.
func failover(t *testing.T, d *director.Director, instance string) {
	t.Helper()
	status, response, err := d.Call(t.Context(), http.MethodPost, "/v1/vrrp-instances/"+instance+"/failover", "")
	if err != nil || status != http.StatusOK {
		t.Fatalf("failover of %s on %s answered %d: %s (%v)", instance, d.Host.Name(), status, response, err)
	}
}

func table(t *testing.T, d *director.Director) string {
	t.Helper()
	text, err := d.Table(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func run(t *testing.T, h *lab.Host, argv ...string) {
	t.Helper()
	if _, err := h.Output(t.Context(), argv...); err != nil {
		t.Fatal(err)
	}
}
