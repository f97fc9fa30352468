package anycast

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// announcing returns a director that has the address "web" in this state, and a peer named after each router.
func announcing(state spec.AnycastState, routers ...string) *spec.Snapshot {
	s := &spec.Snapshot{}
	s.BGPPeers = map[string]spec.Object[spec.BGPPeer, spec.BGPPeerState]{}
	for _, router := range routers {
		s.BGPPeers[router] = spec.NewObject(spec.BGPPeer{Address: netip.MustParseAddr(router)}, spec.BGPPeerState{State: spec.PeerEstablished})
	}
	web := spec.AnycastAddress{Addresses: []netip.Addr{netip.MustParseAddr("203.0.113.100")}, AdvertiseBy: spec.AdvertiseByBGP, Peers: routers}
	s.AnycastAddresses = map[string]spec.Object[spec.AnycastAddress, spec.AnycastAddressState]{
		"web": spec.NewObject(web, spec.AnycastAddressState{State: state}),
	}
	return s
}

func editOnD1[Spec any](v view, key string, before Spec, edit func(*Spec)) impact.Change[Spec] {
	after := before
	edit(&after)
	return impact.Change[Spec]{Key: key, Snapshots: v, After: map[string]Spec{"d1": after},
		Before: map[string]impact.Present[Spec]{"d1": {Key: key, Spec: before}}}
}

func wantWarning(t *testing.T, name string, got diag.Diagnostics, want string) {
	t.Helper()
	if (len(got) == 0) != (want == "") || !strings.Contains(fmt.Sprint(got), want) {
		t.Errorf("%s: warnings = %v, want %q", name, got, want)
	}
}

func TestPlanAnnouncesARestartThatNoDirectorCovers(t *testing.T) {
	t.Parallel()
	const a, b, only = "192.0.2.1", "192.0.2.2", "Only d1 advertises 203.0.113.100 to router "
	timer := func(v *spec.BGPPeer) { v.HoldTime = spec.DefaultBGPPeer().HoldTime }
	for name, tt := range map[string]struct {
		d2   *spec.Snapshot
		edit func(*spec.BGPPeer)
		want string
	}{
		"covered":            {announcing(spec.AnycastAdvertised, a), timer, ""},
		"alone":              {&spec.Snapshot{}, timer, only + a},
		"unchanged password": {&spec.Snapshot{}, func(v *spec.BGPPeer) { v.Password = "secret" }, ""},
		"last resort":        {announcing(spec.AnycastLastResort, a), timer, only + a},
		"another router":     {announcing(spec.AnycastAdvertised, b), timer, only + a},
		"router ID":          {announcing(spec.AnycastAdvertised, a), func(v *spec.BGPPeer) { v.RouterID = netip.MustParseAddr("192.0.2.91") }, only + b},
	} {
		v := view{"d1": announcing(spec.AnycastAdvertised, a, b), "d2": tt.d2}
		wantWarning(t, name, v.peerWarnings(editOnD1(v, a, v["d1"].BGPPeers[a].Spec, tt.edit)), tt.want)
	}
}

func TestPlanAnnouncesAnUnverifiableWithdrawal(t *testing.T) {
	t.Parallel()
	withdraw := func(v *spec.AnycastAddress) { v.OnFailure = spec.Withdraw }
	for name, tt := range map[string]struct {
		state spec.AnycastState
		edit  func(*spec.AnycastAddress)
		want  string
	}{
		"healthy":       {spec.AnycastAdvertised, withdraw, ""},
		"last resort":   {spec.AnycastLastResort, withdraw, "withdraws the last-resort routes"},
		"static routes": {spec.AnycastAdvertised, func(v *spec.AnycastAddress) { v.AdvertiseBy = spec.AdvertiseByNobody }, "cannot verify"},
	} {
		v := view{"d1": announcing(tt.state, "192.0.2.1")}
		wantWarning(t, name, v.addressWarnings(editOnD1(v, "web", v["d1"].AnycastAddresses["web"].Spec, tt.edit)), tt.want)
	}
}

func TestUnknownNameIsAnOutageOnlyOfAnAdvertisedAddress(t *testing.T) {
	t.Parallel()
	for state, want := range map[spec.AnycastState]string{
		spec.AnycastAdvertised: "Replacing Anycast Address web Can Cause an Outage",
		spec.AnycastWithdrawn:  "",
	} {
		v := view{"d1": announcing(state, "192.0.2.1")}
		c := editOnD1(v, "web", v["d1"].AnycastAddresses["web"].Spec, func(*spec.AnycastAddress) {})
		c.Key, c.Replaces, c.Known = "", true, func(...string) bool { return false }
		wantWarning(t, string(state), v.addressWarnings(c), want)
	}
}
