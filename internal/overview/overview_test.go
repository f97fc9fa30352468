package overview

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func minute(n int) time.Time { return time.Date(2026, 1, 1, 0, n, 0, 0, time.UTC) }

func pair(first, second spec.VRRPInstanceStatus) spec.Cluster {
	return spec.Cluster{Directors: []spec.ClusterDirector{
		{Name: "d1", Status: &spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": first}}},
		{Name: "d2", Status: &spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": second}}},
	}}
}

func TestTermsBecomeMovesAndTheLastService(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		first  spec.Term
		moves  []string
		served LastServed
	}{
		"failover": {
			spec.Term{Ended: minute(9), Served: minute(8), Reason: "manual failover"},
			[]string{"moved from d1 to d2: manual failover"}, LastServed{When: Earlier, Time: minute(8)},
		},
		"power loss": {
			spec.Term{Interrupted: true, Serving: true, Served: minute(1)},
			[]string{"moved from d1 to d2: the agent or its host died"}, LastServed{When: Earlier, Time: minute(9), Estimated: true},
		},
		"only held, and then vacant": {
			spec.Term{Ended: minute(2), Reason: "no carrier"},
			[]string{"taken by d2", "released by d1: no carrier"}, LastServed{When: NoRecord},
		},
		"split brain": {spec.Term{Serving: true}, []string{"taken by d2: d1 was active too"}, LastServed{When: Now}},
	} {
		tt.first.Began = minute(0)
		v := VIPs(pair(spec.VRRPInstanceStatus{Terms: []spec.Term{tt.first}}, spec.VRRPInstanceStatus{Terms: []spec.Term{{Began: minute(9)}}}))[0]

		if got := spec.Strings(v.Moves); !slices.Equal(got, append(tt.moves, "taken by d1")) {
			t.Errorf("%s: the moves are %q", name, got)
		}
		if got := v.Directors[0].LastServed; got != tt.served {
			t.Errorf("%s: d1 last served %+v, want %+v", name, got, tt.served)
		}
	}
}

// The problem of a lost default route has a message, but no evidence.
func TestCauseDefaultsToTheMessage(t *testing.T) {
	t.Parallel()
	c := pair(spec.VRRPInstanceStatus{}, spec.VRRPInstanceStatus{})
	lost := spec.Warning{Code: spec.WarningDefaultRouteLost, Director: "d1", Object: spec.Subject{Name: "director d1"}, Message: "it has lost its route"}
	c.Serving = &spec.Serving{Problems: spec.Warnings{lost}}

	if got := Diagnose(c, servingProblems(c)).Cause; got.Evidence != lost.Message || got.Hosts != "d1" {
		t.Errorf("the cause is %+v", got)
	}
}

func TestOnlyTheMoveToTheHolderIsShownAsConfirmed(t *testing.T) {
	t.Parallel()
	holder := spec.VRRPInstanceStatus{Terms: []spec.Term{{Began: minute(0), Ended: minute(1)}, {Began: minute(9)}}}
	holder.State = spec.InstanceActive

	for began, want := range map[int]string{1: "", 9: "confirmed"} {
		holder.Move = spec.Move{Phase: spec.MoveConfirmed, Began: minute(began)}
		if got := VIPs(pair(holder, spec.VRRPInstanceStatus{}))[0].Directors[0].moveCell().Text; got != want {
			t.Errorf("a move in minute %d is shown as %q, want %q", began, got, want)
		}
	}
}

func TestWitnessShowsAFailingVirtualServer(t *testing.T) {
	t.Parallel()
	vip := netip.MustParsePrefix("192.0.2.100/24")
	holder := spec.VRRPInstanceStatus{VirtualAddresses: []netip.Prefix{vip}}
	holder.State, holder.Path.Verdict = spec.InstanceActive, spec.VerdictYes

	var service spec.VirtualServerStatus
	service.Identity.Address, service.Path.Verdict = vip.Addr(), spec.VerdictNo
	c := pair(holder, spec.VRRPInstanceStatus{})
	c.Directors[0].Status.VirtualServers = map[string]spec.VirtualServerStatus{"mail": service}

	if got := VIPs(c)[0].Directors[0].Witness; got != service.Path {
		t.Errorf("the witness is %+v", got)
	}
}
