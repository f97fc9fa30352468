package provider

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// documentedHCL returns the Terraform code blocks of a page in docs/.
func documentedHCL(t *testing.T, page string) (blocks []string) {
	t.Helper()
	text, err := os.ReadFile("../docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	for _, match := range regexp.MustCompile("(?ms)^```terraform\n(.*?)^```$").FindAllSubmatch(text, -1) {
		blocks = append(blocks, string(match[1]))
	}
	if len(blocks) == 0 {
		t.Fatalf("%s has no Terraform code", page)
	}
	return blocks
}

// wantActionRequests compares the writes since the last call, in order for each director.
func wantActionRequests(t *testing.T, directors map[string]*testDirector, want ...string) {
	t.Helper()
	got := directors["d1"].log.takeWrites()
	slices.SortStableFunc(got, func(a, b string) int { return strings.Compare(strings.Fields(a)[0], strings.Fields(b)[0]) })
	if !slices.Equal(want, got) {
		t.Errorf("writes (-want +got):\n%s", cmp.Diff(want, got))
	}
}

func TestTerraformInvokesFailover(t *testing.T) {
	requireTerraform(t, 14)
	t.Parallel()
	directors := newDirectors(t, "d1", "lb1")
	for _, d := range directors {
		d.change(spec.KindVRRPInstance, "web", objectCases()["vrrp instance"].updated)
		d.change(spec.KindAnycastAddress, "web", objectCases()["anycast address"].updated)
	}
	makeActive(directors, "d1")
	w := newRootModule(t, providerBlock(directors))
	w.write(t, "actions.tf", documentedHCL(t, "actions/failover.md")[0])

	w.must(t, "plan", "-invoke=action.lvs_failover.web")
	wantActionRequests(t, directors)
	w.mustPrint(t, "d1 handed web over", "apply", "-auto-approve", "-invoke=action.lvs_failover.web")
	wantActionRequests(t, directors, "d1 POST /v1/vrrp-instances/web/failover")
	w.must(t, "apply", "-auto-approve", "-invoke=action.lvs_failover.lb1")
	wantActionRequests(t, directors, "lb1 POST /v1/anycast-addresses/web/failover")
}

func TestTerraformDrainsAsTheMaintenanceGuideDescribes(t *testing.T) {
	requireTerraform(t, 14)
	t.Parallel()
	directors := servingDirectors(t, map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0, "192.0.2.23:80": 0})
	w := newRootModule(t, providerBlock(directors))
	blocks := documentedHCL(t, "guides/maintenance.md")
	if err := os.Mkdir(filepath.Join(w.dir, "machine"), 0o700); err != nil {
		t.Fatal(err)
	}
	w.write(t, "machine/main.tf", blocks[0])
	images := func(images ...string) {
		config := blocks[1] + blocks[2]
		for _, image := range images {
			config = strings.Replace(config, "v1", image, 1)
		}
		w.write(t, "machines.tf", config)
	}
	images()
	w.must(t, "get")
	w.must(t, "apply", "-auto-approve")
	wantActionRequests(t, directors)

	// Each server is back before the next one leaves, even if its return is slow.
	directors["d1"].setFault(func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete {
			time.Sleep(200 * time.Millisecond)
		}
		return false
	})
	drain := func(host string) string {
		return " /v1/virtual-servers/web/real-servers/192.0.2." + host + ":80/drain?cluster=true"
	}
	inTurn := func(hosts ...string) (requests []string) {
		for _, d := range []string{"d1", "d2"} {
			for _, host := range hosts {
				requests = append(requests, d+" POST"+drain(host), d+" DELETE"+drain(host))
			}
		}
		return requests
	}
	images("v2", "v2", "v2")
	w.mustPrint(t, "3 changed", "apply", "-auto-approve")
	wantActionRequests(t, directors, inTurn("21", "22", "23")...)
	images("v3", "v2", "v3")
	w.mustPrint(t, "2 changed", "apply", "-auto-approve")
	wantActionRequests(t, directors, inTurn("21", "23")...)

	w.must(t, "apply", "-auto-approve", "-invoke=module.rs1.action.lvs_drain.leave")
	wantActionRequests(t, directors, "d1 POST"+drain("21"), "d2 POST"+drain("21"))

	// While rs1 is drained, min_remaining blocks the update of rs2.
	images("v3", "v3", "v3")
	if output, status := w.terraform(t, "apply", "-auto-approve"); status != 1 || !strings.Contains(output, "min_remaining") {
		t.Errorf("apply exited with %d, want an error about min_remaining:\n%s", status, output)
	}
	wantActionRequests(t, directors)
	w.mustPrint(t, "module.rs2.terraform_data.machine will be updated in-place", "plan")
}
