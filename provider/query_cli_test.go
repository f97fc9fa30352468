package provider

import (
	"strings"
	"testing"
)

func TestTerraformQueryGeneratesAConfigurationThatImportsTheObject(t *testing.T) {
	requireTerraform(t, 14)
	t.Parallel()
	eachKind(t, func(t *testing.T, o objectCase, d1, d2 *testDirector, block string) {
		d1.change(o.kind, o.key, o.updated)
		d2.change(o.kind, o.key, o.updated)
		w := newRootModule(t, block)
		page := strings.TrimSuffix(strings.TrimPrefix(o.address, "lvs_"), ".test")
		w.write(t, "all.tfquery.hcl", documentedHCL(t, "list-resources/"+page+".md")[0])

		w.must(t, "query", "-generate-config-out=generated.tf")
		if writes := d1.log.takeWrites(); len(writes) > 0 {
			t.Errorf("the query wrote to the directors: %q", writes)
		}
		w.mustPrint(t, "1 imported, 0 added, 0 changed, 0 destroyed", "apply", "-auto-approve")
		w.must(t, "plan", "-detailed-exitcode")
	})
}
