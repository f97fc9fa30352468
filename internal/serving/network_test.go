package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyEvidenceCutsADirectorOff(t *testing.T) {
	t.Parallel()
	for state, want := range map[spec.NetworkState]bool{
		{Reason: spec.ReasonCutOff}:                     true,
		{Reason: spec.ReasonNoNeighbor, NoRouter: true}: true,
		{Reason: spec.ReasonNoNeighbor}:                 false,
		{Reason: spec.ReasonRouterLost, NoRouter: true}: false,
		{}: false,
	} {
		if got := serving.IsCutOff(state); got != want {
			t.Errorf("%+v: got %t", state, got)
		}
	}
}

func TestDoubtAboutANetworkCountsOnlyAgainstASoundDirector(t *testing.T) {
	t.Parallel()
	var sound spec.NetworkState
	lost := spec.NetworkState{Reason: spec.ReasonRouterLost, Detail: "lost"}
	down := spec.NetworkState{Reason: spec.ReasonRouterDown, Detail: "down"}
	cutOff := spec.NetworkState{Reason: spec.ReasonCutOff, Detail: "cut off", ReachedBy: "d2"}
	cutOffFromThird := spec.NetworkState{Reason: spec.ReasonCutOff, Detail: "cut off", ReachedBy: "d3"}

	for name, c := range map[string]struct {
		own, other spec.NetworkState
		detail     string
		proven     bool
	}{
		"sound":                       {sound, sound, "", false},
		"in doubt":                    {lost, sound, "lost", false},
		"both in doubt":               {lost, lost, "", false},
		"the router is down for all":  {down, sound, "", false},
		"cut off":                     {cutOff, lost, "cut off", true},
		"only a third one reaches it": {cutOffFromThird, sound, "cut off", false},
	} {
		detail, proven := serving.NetworkDeficit(spec.VRRPInstanceState{Network: c.own}, spec.VRRPInstanceState{Network: c.other}, "d2")
		if detail != c.detail || proven != c.proven {
			t.Errorf("%s: %q, %t; want %q, %t", name, detail, proven, c.detail, c.proven)
		}
	}
}

func TestNetworkOfTheHolderQualifiesItsServices(t *testing.T) {
	t.Parallel()
	for state, want := range map[spec.NetworkState]string{
		{Reason: spec.ReasonCutOff}:                           "no cut_off",
		{Reason: spec.ReasonRouterLost}:                       "yes router_lost",
		{Reason: spec.ReasonRouterLost, NoRouter: true}:       "unknown router_lost",
		{Reason: spec.ReasonChecksPending, Detail: "probing"}: "yes ok",
		{Detail: "the router has never responded"}:            "yes router_unconfirmed",
	} {
		holder := func() *spec.Snapshot {
			return withInstance(director(spec.InstanceActive, passing), func(v *spec.VRRPInstanceState) { v.Network = state })
		}
		expect(t, "on the VIP", serving.Cluster{"d1": holder()}.Served("web"), want)
		expect(t, "mark that follows", serving.Cluster{"d1": with(holder(), marked, following)}.Served("web"), want)
	}
}
