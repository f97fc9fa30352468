package system

import (
	"bytes"
	"log/slog"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/tenure"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/readiness"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEachTransitionIsALineWithTheSameKeys(t *testing.T) {
	t.Parallel()
	var got bytes.Buffer
	omitTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	a := &System{}
	a.Log = slog.New(slog.NewTextHandler(&got, &slog.HandlerOptions{ReplaceAttr: omitTime}))
	a.Events = event.New(event.Capacity, 0)
	a.Tenure = tenure.New(tenure.Config{Ledger: store.LedgerOf[tenure.Record](store.InMemory(), "terms")})
	a.Yielder = &readiness.Yielder{}
	change := func(from, to string) *spec.StateChange { return &spec.StateChange{From: from, To: to} }
	removal := &spec.DrainState{Kind: spec.DrainRemoval, Since: time.Now().Add(time.Hour)} // whose time is cut to 0
	a.Publish(
		spec.Event{Type: spec.EventAgentStarted, Name: "d1"},
		spec.Event{Type: spec.EventStateChanged, Kind: spec.KindVRRPInstance, Name: "web", State: &spec.StateChange{
			From: "backup", To: "active", EffectivePriority: 150, ActiveRouter: "192.0.2.11"}},
		spec.Event{Type: spec.EventFailoverBegun, Kind: spec.KindVRRPInstance, Name: "web"},
		spec.Event{Type: spec.EventStateChanged, Kind: spec.KindVirtualServer, Name: "web", State: change("up", "down")},
		spec.Event{Type: spec.EventStateChanged, Kind: spec.KindRealServer, Name: "web", Server: "192.0.2.21:80",
			State: change("healthy", "unhealthy"), Reason: "connection refused"},
		spec.Event{Type: spec.EventStateChanged, Kind: spec.KindCheckScript, Name: "gateway", State: change("failing", "passing")},
		spec.Event{Type: spec.EventStateChanged, Kind: spec.KindAnycastAddress, Name: "web", State: change("advertised", "no_peer")},
		spec.Event{Type: spec.EventStateChanged, Kind: spec.KindBGPPeer, Name: "router", State: change("", "established")},
		spec.Event{Type: spec.EventDrainEnded, Kind: spec.KindRealServer, Name: "web", Server: "192.0.2.21:80",
			Reason: "removed", Drain: removal},
	)
	want := `level=INFO msg="state changed" instance=web from=backup to=active priority=150 active_router=192.0.2.11
level=INFO msg="failover started" instance=web
level=WARN msg="state changed" virtual_server=web from=up to=down
level=WARN msg="state changed" virtual_server=web real_server=192.0.2.21:80 from=healthy to=unhealthy reason="connection refused"
level=INFO msg="state changed" check_script=gateway from=failing to=passing
level=WARN msg="state changed" anycast_address=web from=advertised to=no_peer
level=INFO msg="state changed" bgp_peer=router to=established
level=INFO msg="drain ended" virtual_server=web real_server=192.0.2.21:80 drain=removal took=0s reason=removed
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("log (-want +got):\n%s", diff)
	}
}
