package bgp

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var otherRouter = spec.BGPPeer{Address: netip.MustParseAddr("192.0.2.2"), RemoteAS: 65000, LocalAS: 65001}

// wrongAS is a local AS with which the routers of a bench open no session.
const wrongAS = 65010

func (r routers) current() Wanted {
	w := <-r.wanted
	r.wanted <- w
	return w
}

func (b *bench) store(changes ...spec.Change) {
	b.t.Helper()
	var err error
	if b.desired, err = b.desired.With(changes...); err != nil {
		b.t.Fatal(err)
	}
	b.Set(b.desired)
	synctest.Wait()
}

// editAddress makes a verified write of the address.
func (b *bench) editAddress(edit func(*spec.AnycastAddress)) error {
	v := b.desired.AnycastAddresses["web"]
	edit(&v)
	err := b.TryAddress(b.t.Context(), "web", v)
	if err == nil {
		b.store(spec.Change{Kind: spec.KindAnycastAddress, Key: "web", Value: v})
	}
	return err
}

// vipState has the VIPs that routers learn, those that the host accepts, and the number of warnings.
type vipState struct {
	announced, local []netip.Addr
	warnings         int
}

func (b *bench) wantsVIPs(when string, want vipState) {
	b.t.Helper()
	synctest.Wait()
	b.passing.Lock()
	defer b.passing.Unlock()
	got := slices.SortedFunc(maps.Keys(b.routers.current().Routes), netip.Addr.Compare)
	if !slices.Equal(got, want.announced) || !slices.Equal(b.local, want.local) || len(b.Warnings()) != want.warnings {
		b.t.Errorf("%s: announces %v, accepts %v, warns %v; want %v, %v, %d warnings",
			when, got, b.local, b.Warnings(), want.announced, want.local, want.warnings)
	}
}

func (b *bench) wantsSessions(when string, want ...string) {
	b.t.Helper()
	synctest.Wait()
	if got := slices.Sorted(maps.Keys(b.routers.Peers())); !slices.Equal(got, want) {
		b.t.Errorf("%s: sessions with %v, want %v", when, got, want)
	}
}

func wantRegression(t *testing.T, err error, reason string) {
	t.Helper()
	if r, ok := errors.AsType[*spec.Regression](err); !ok || !strings.Contains(r.Reason, reason) {
		t.Errorf("error = %v, want a regression with %q", err, reason)
	}
}

func TestTryPeer_RestoresTheSession(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		typo := b.desired.BGPPeers["router"]
		typo.LocalAS = wrongAS
		_, err := b.TryPeer(b.t.Context(), "router", typo)
		wantRegression(b.t, err, "bad AS")
		b.wants("after a rejection", spec.AnycastAdvertised, "", preferredRoute())

		ctx, cancel := context.WithTimeout(b.t.Context(), time.Second)
		defer cancel()
		if _, err := b.TryPeer(ctx, "router", typo); !errors.Is(err, context.DeadlineExceeded) {
			b.t.Errorf("error = %v, want that of the context", err)
		}
		synctest.Wait()
		b.wants("after the client has gone", spec.AnycastAdvertised, "", preferredRoute())
	})
}

func TestTryPeer_KeepsTheOldRouterDuringTheTrialOfANewOne(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		done, err := b.TryPeer(b.t.Context(), "router", otherRouter)
		if err != nil {
			b.t.Fatal(err)
		}
		wantRouters := func(want ...string) {
			if got := b.routers.current().byAddress().Routes[vip].Peers; !slices.Equal(got, want) {
				b.t.Errorf("the route goes to %v, want %v", got, want)
			}
		}
		wantRouters("192.0.2.1", "192.0.2.2")
		b.store(spec.Change{Kind: spec.KindBGPPeer, Key: "router", Value: otherRouter})
		done()
		wantRouters("192.0.2.2")
	})
}

func TestTrials_NeverDelayAChangeDuringAnOutage(t *testing.T) {
	onBench(t, func(b *bench) {
		b.unresponsive = true
		b.begin()
		began := time.Now()
		_, err := b.TryPeer(b.t.Context(), "router", otherRouter)
		err = errors.Join(err, b.editAddress(func(v *spec.AnycastAddress) { v.TrackScripts = []string{"new"} }))
		if err != nil || time.Since(began) != 0 {
			b.t.Errorf("error %v after %s", err, time.Since(began))
		}
	})
}

func TestTrials_ProtectASessionThatAwaitsItsConfirmation(t *testing.T) {
	for reason, change := range map[string]func(*bench) error{
		"bad AS": func(b *bench) error {
			typo := b.desired.BGPPeers["router"]
			typo.LocalAS = wrongAS
			_, err := b.TryPeer(b.t.Context(), "router", typo)
			return err
		},
		"virtual server mail is down": func(b *bench) error {
			return b.editAddress(func(v *spec.AnycastAddress) { v.TrackVirtualServers = []string{"mail"} })
		},
	} {
		t.Run(reason, func(t *testing.T) {
			onBench(t, func(b *bench) {
				const delayedACK = 200 * time.Millisecond
				b.down, b.confirmedAt = "mail", time.Now().Add(delayedACK)
				b.begin()
				wantRegression(b.t, change(b), reason)
			})
		})
	}
}

func TestTryAddress_RejectsRegressions(t *testing.T) {
	for reason, edit := range map[string]func(*spec.AnycastAddress){
		"check script bad fails: exit status 1":  func(v *spec.AnycastAddress) { v.TrackScripts = []string{"bad"} },
		"check script slow has not finished yet": func(v *spec.AnycastAddress) { v.TrackScripts = []string{"slow"} },
		"virtual server mail is down":            func(v *spec.AnycastAddress) { v.TrackVirtualServers = []string{"mail"} },
		"BGP peer broken: bad AS":                func(v *spec.AnycastAddress) { v.Peers = []string{"broken"} },
		"BGP peer broken":                        func(v *spec.AnycastAddress) { v.Peers = []string{"broken", "other"} },
	} {
		t.Run(reason, func(t *testing.T) {
			onBench(t, func(b *bench) {
				b.down = "mail"
				b.scripts = map[string]spec.CheckScriptStatus{"bad": {CheckScriptState: spec.CheckScriptState{Reason: "exit status 1"}}}
				b.desired.BGPPeers["other"] = otherRouter
				b.desired.BGPPeers["broken"] = spec.BGPPeer{Address: otherRouter.Address.Next(), LocalAS: wrongAS}
				b.begin()
				wantRegression(b.t, b.editAddress(edit), reason)
				b.wants("after the rejection", spec.AnycastAdvertised, "", preferredRoute())
				if err := b.editAddress(func(v *spec.AnycastAddress) { v.Peers = []string{"broken", "router"} }); err != nil {
					b.t.Errorf("adding a router that is not ready: %v", err)
				}
			})
		})
	}
}

// Terraform removes a director from the peer first, and then from the address.
func TestRemovedDirectorWithdrawsBeforeItDropsPackets(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.store(spec.Change{Kind: spec.KindBGPPeer, Key: "router"})
		b.wants("without its last peer", spec.AnycastAdvertised, "", preferredRoute())
		b.wantsVIPs("without its last peer", vipState{announced: []netip.Addr{vip}, local: []netip.Addr{vip}, warnings: 1})
		b.store(spec.Change{Kind: spec.KindAnycastAddress, Key: "web"})
		b.wantsVIPs("during withdraw_delay", vipState{local: []netip.Addr{vip}})
		time.Sleep(5 * time.Second)
		b.wantsVIPs("after withdraw_delay", vipState{})
		b.wantsSessions("at the end")
	})
}

func TestAnnouncer_WaitingWithdrawsNoRoute(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.lacks = "learning connections"
		b.again()
		b.wants("when connection sync starts", spec.AnycastAdvertised, "", preferredRoute())
		v := b.desired.AnycastAddresses["web"]
		v.TrackScripts = []string{"new"}
		b.store(spec.Change{Kind: spec.KindAnycastAddress, Key: "web", Value: v})
		b.wants("before a script's first result", spec.AnycastAdvertised, "check script new has not finished yet", preferredRoute())
		b.up = false
		b.again()
		b.wants("when the service fails meanwhile", spec.AnycastLastResort, "virtual server web is down", lastResortRoute())
	})
}

func TestDeletedPeerIsRetainedOnlyWhileNeeded(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.BGPPeers["other"] = otherRouter
		b.begin()
		if err := b.editAddress(func(v *spec.AnycastAddress) { v.Peers = []string{"other", "router"} }); err != nil {
			b.t.Fatal(err)
		}
		for _, name := range []string{"other", "router"} {
			b.store(spec.Change{Kind: spec.KindBGPPeer, Key: name})
			b.wantsSessions("after deleting "+name, "router")
		}
		time.Sleep(retentionLimit)
		b.wantsSessions("after the limit")
	})
}

func TestReplacedPeerIsRetainedUntilNoAddressNamesIt(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.BGPPeers["other"] = otherRouter
		b.begin()
		usePeers := func(names ...string) {
			if err := b.editAddress(func(v *spec.AnycastAddress) { v.Peers = names }); err != nil {
				b.t.Fatal(err)
			}
		}
		usePeers("other", "router")
		done := b.ExpectReplacement("other")
		b.store(spec.Change{Kind: spec.KindBGPPeer, Key: "other"})
		done()
		time.Sleep(time.Minute)
		b.wantsSessions("after the destroy", "other", "router")
		usePeers("router")
		b.wantsSessions("after the update of the address", "router")
	})
}
