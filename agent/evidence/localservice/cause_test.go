package localservice

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestAProgramThatIsDownComesBeforeItsProbes(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ script, track, want string }{
		{`"unit":"haproxy.service"`, `{}`, "z-program"},
		{`"process":"haproxy"`, `{"weight":-60}`, "z-program"},
		{`"unit":"exporter.service"`, `{"weight":-5,"proves_service":false}`, "a-probe"},
	} {
		d := st.With(spec.Desired{}, st.Instance("vi", 100, `"track_scripts":{"a-probe":{},"z-program":`+tt.track+`}`))
		d.CheckScripts = map[string]spec.CheckScript{
			"a-probe": st.Decode[spec.CheckScript](`"tcp":{"port":80}`), "z-program": st.Decode[spec.CheckScript](tt.script),
		}
		h := Host{Desired: d, Script: func(string) spec.CheckScriptState { return spec.CheckScriptState{Reason: "it fails"} }}

		if got := h.Trackers("vi"); got.Reason != spec.ReasonTrackerFails || !strings.Contains(got.Detail, tt.want) {
			t.Errorf("with %s and %s: %+v", tt.script, tt.track, got)
		}
	}
}
