package provider

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A provider that has only the object's directors records no placement.
func TestUnchangedResourceRecordsItsPlacement(t *testing.T) {
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, _ *testDirector, block string) {
		one := strings.Replace(o.config, "{\n", "{\n  directors = [\"d1\"]\n", 1)
		if o.kind == spec.KindVRRPInstance {
			one = strings.Replace(o.config, ", d2 = { priority = 100 }", "", 1)
		}
		runSteps(t,
			resource.TestStep{Config: providerBlock(map[string]*testDirector{"d1": d1}) + one},
			resource.TestStep{Config: block + one, Check: func(*terraform.State) error {
				if got := d1.store.Desired().OwnershipOf(o.kind, o.key).Directors; got != "d1" {
					return fmt.Errorf("the recorded directors are %q, want d1", got)
				}
				return nil
			}},
		)
	})
}

func TestDirectorWithoutObjectsLearnsItsPartners(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	runSteps(t, resource.TestStep{Config: providerBlock(directors) + replaceOnce(t, goodScript, "{\n", "{\n  directors = [\"d1\"]\n")})
	if sent := directors["d2"].partnerLists.Load(); sent != 1 {
		t.Errorf("d2 received its partners %d times, want once", sent)
	}
}
