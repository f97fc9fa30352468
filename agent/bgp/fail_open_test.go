package bgp

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailOpenPrependsAndNeverWithdraws(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		onFailure spec.AdvertiseFailure
		tracked   []string
		down      string
		want      spec.AnycastState
	}{
		"the only service that is up": {down: "mail", want: spec.AnycastLastResort},
		"another service passes":      {want: spec.AnycastAdvertised},
		"a tracked service":           {tracked: []string{"mail", "web"}, want: spec.AnycastLastResort},
		"on_failure is withdraw":      {onFailure: spec.Withdraw, down: "mail", want: spec.AnycastAdvertised},
	} {
		t.Run(name, func(t *testing.T) {
			onBench(t, func(b *bench) {
				b.down, b.lastResort = test.down, "web"
				v := b.desired.AnycastAddresses["web"]
				v.OnFailure, v.TrackVirtualServers = test.onFailure, test.tracked
				b.desired.AnycastAddresses["web"], b.desired.VirtualServers["mail"] = v, spec.VirtualServer{Address: vip}
				b.begin()
				if _, addresses := b.Status(); addresses["web"].State != test.want {
					b.t.Errorf("got %+v, want %s", addresses["web"], test.want)
				}
			})
		})
	}
}
