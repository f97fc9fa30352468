package provider

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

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
	config := strings.Join(documentedHCL(t, "guides/maintenance.md")[:3], "\n")
	w.write(t, "machines.tf", config)
	w.must(t, "apply", "-auto-approve")
	wantActionRequests(t, directors)

	// An update of rs1 drains it first and returns it afterward.
	const drain = " /v1/virtual-servers/web/real-servers/192.0.2.21:80/drain"
	w.write(t, "machines.tf", strings.Replace(config, `"v1"`, `"v2"`, 1))
	w.must(t, "apply", "-auto-approve")
	wantActionRequests(t, directors, "d1 POST"+drain, "d1 DELETE"+drain, "d2 POST"+drain, "d2 DELETE"+drain)

	w.must(t, "apply", "-auto-approve", `-invoke=action.lvs_drain.leave["rs1"]`)
	wantActionRequests(t, directors, "d1 POST"+drain, "d2 POST"+drain)

	// While rs1 is drained, min_remaining blocks the update of rs2.
	w.write(t, "machines.tf", strings.Replace(config, `"v1"`, `"v2"`, 2))
	if output, status := w.terraform(t, "apply", "-auto-approve"); status != 1 || !strings.Contains(output, "min_remaining") {
		t.Errorf("apply exited with %d, want an error about min_remaining:\n%s", status, output)
	}
	wantActionRequests(t, directors)
	w.mustPrint(t, `terraform_data.machine["rs2"] will be updated in-place`, "plan")
}
