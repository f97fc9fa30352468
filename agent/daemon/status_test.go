package daemon

import (
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The status of one object matches its entry in the full status.
func TestStatusOfOneObjectMatchesTheFullStatus(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := runServing(t)
		r.put(t, "/v1/ipvs-settings", `{"sysctls":{"expire_nodest_conn":true}}`)
		whole := r.reporter.Status(t.Context())
		for kind, tt := range map[spec.Kind]struct {
			key string
			of  func(spec.Status) any
		}{
			spec.KindVRRPInstance:    {"web", func(s spec.Status) any { return s.VRRPInstances["web"].VRRPInstanceState }},
			spec.KindVirtualServer:   {"web", func(s spec.Status) any { return s.VirtualServers["web"].VirtualServerState }},
			spec.KindRealServer:      {"web/192.0.2.21:8080", realServerState},
			spec.KindRealServerGroup: {"web", realServerState},
			spec.KindCheckScript:     {"gateway", func(s spec.Status) any { return s.CheckScripts["gateway"].CheckScriptState }},
			spec.KindIPVSSettings:    {spec.IPVSSettingsKey, func(s spec.Status) any { return s.IPVSSettings }},
		} {
			if diff := cmp.Diff(tt.of(whole), tt.of(r.reporter.StatusOf(t.Context(), kind, tt.key))); diff != "" {
				t.Errorf("%s (-whole +alone):\n%s", kind, diff)
			}
			if cmp.Equal(tt.of(whole), tt.of(spec.Status{})) {
				t.Errorf("%s: the whole says nothing of it", kind)
			}
		}
	})
}

func realServerState(s spec.Status) any {
	return s.VirtualServers["web"].RealServers["192.0.2.21:8080"].RealServerState
}
