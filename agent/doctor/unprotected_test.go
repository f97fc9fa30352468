package doctor

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEachVIPGetsItsLinesAsAdvice(t *testing.T) {
	v := spec.VRRPInstance{TrackScripts: map[string]spec.Track{"proxy": {}}, ServicePorts: []string{"80"}}
	d := &Director{
		Own:              &spec.Snapshot{},
		PartnerEndpoints: spec.Partners{"d2": "https://192.0.2.12:8443"},
		Desired: spec.Desired{
			VRRPInstances: map[string]spec.VRRPInstance{"a": v, "b": v},
			CheckScripts:  map[string]spec.CheckScript{"proxy": {Processes: spec.Processes{Process: "haproxy"}}},
		},
	}
	lines := []string{"proves_service = true", `yield_on = ["service", "network"]`, `drain_timeout = "5m"`}

	report := examine(t.Context(), d, []Cause{unprotected()})
	if len(report.Findings) > 0 || len(report.Advice) != 2*len(lines) {
		t.Fatalf("the report is %+v", report)
	}
	for i, f := range report.Advice {
		if want := lines[i%len(lines)]; !strings.HasSuffix(f.Remedy, ": "+want) {
			t.Errorf("%s does not end with %s", f, want)
		}
	}
}
