package daemon

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestRequireVIPIsRejectedIfNoServerHasTheVIP(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putInstance(alsoHolding(otherVIP)), putService(onOtherVIP))
		if reason := a.send(putService(onOtherVIP, requiringVIP)); !strings.Contains(reason, "no response on the VIP 192.0.2.101:80") {
			t.Errorf("the reason is %q", reason)
		}
		a.wantNoOutage()
	})
}

func TestRequireVIPRejectsATunnelThatTheServersLack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putService(requiringVIP))
		gre := putService(requiringVIP, func(v *spec.VirtualServer) {
			v.ForwardingMethod = spec.Tunnel
			v.Tunnel = &spec.TunnelOptions{Type: spec.GRE, Checksum: spec.NoChecksum}
		})
		if reason := a.send(gre); !strings.Contains(reason, "through the gre tunnel") {
			t.Errorf("the reason is %q", reason)
		}
	})
}

// Another provider may give the servers the new VIP later in the same apply.
func TestRequireVIPStagesANewVIPUntilTheServersHaveIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putInstance(alsoHolding(otherVIP)), putService(requiringVIP))
		a.accepts(putService(onOtherVIP, requiringVIP))
		a.sys.Verifier.ReviewStages(t.Context(), time.Now())
		if !a.staged() {
			t.Fatal("the service moved to a VIP that no server has")
		}
		a.backends.anyVIP.Store(true)
		a.sys.Verifier.ReviewStages(t.Context(), time.Now())
		if a.staged() {
			t.Error("the service did not move")
		}
		a.wantNoOutage()
	})
}
