package lineage

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestUnreadableLineageWarnsOnlyWithTheSetting(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		fact, failure string
		want          int
	}{
		{spec.YieldOnSuperseded, "NOPERM", 1},
		{spec.YieldOnSuperseded, "", 0},
		{spec.YieldOnService, "NOPERM", 0},
	} {
		d := st.With(spec.Desired{}, st.Instance("vi", 100, `"track_scripts":{"db":{}},"yield_on":["`+c.fact+`"]`)).Clone()
		d.CheckScripts["db"] = st.Decode[spec.CheckScript](`"redis":{"port":6379,"role":"primary"}`)

		if got := Warnings(d, func(string) string { return c.failure }); len(got) != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
