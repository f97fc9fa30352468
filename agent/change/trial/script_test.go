package trial

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// A stored script that is inconclusive keeps the VIP. A changed one has no result to keep, and would lose it.
func TestInconclusiveRoundDoesNotExcuseAChangedScript(t *testing.T) {
	inconclusive := func(_ *testing.T, d *director) { d.justFailed = &spec.TrialResult{Err: spec.ErrInconclusive} }
	tracked := with(script("true"), st.Instance("vi", 100, tracksScript))
	scenarios{
		"tracked": {tracked, inconclusive, write(script("true", "again"), "tracker: start to fail")},
	}.run(t)
}
