package impact

import (
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"
)

func TestOutagesFailThePlanUnlessExempt(t *testing.T) {
	t.Parallel()
	for isExempt, wantErrors := range map[bool]int{false: 2, true: 0} {
		var diags diag.Diagnostics
		diags.AddWarning("Another Warning", "")
		diags.Append(ReplacedForUnknown("web"), ReplacedForUnknown("shop"), ReplacedForUnknown("web"))

		RejectOutages(diags, func() bool { return isExempt })

		if len(diags) != 3 || diags.ErrorsCount() != wantErrors {
			t.Errorf("exempt: %t: %v; want each diagnostic once, and %d errors", isExempt, diags, wantErrors)
		}
	}
}
