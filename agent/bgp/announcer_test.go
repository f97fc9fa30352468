package bgp

import (
	"context"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	vip    = netip.MustParseAddr("203.0.113.100")
	router = netip.MustParseAddr("192.0.2.1")
)

// bench is an announcer on a simulated host, with one address, one service there and one router.
type bench struct {
	*Announcer
	t            *testing.T
	routers      routers
	begins       bool // nothing is known of the session yet
	unresponsive bool // the router does not respond
	mu           sync.Mutex
	stops        []bool
	local        []netip.Addr
	routes       []netip.Addr
	up           bool
	down         string // a service that is down regardless
	known        bool
	lacks        string // why the host is not prepared
	scripts      map[string]spec.CheckScriptStatus
	desired      spec.Desired
	happened     []string

	lastResort string // a service that fails open
	recovering string // a service that is up without some of its servers

	confirmedAt time.Time // when the router acknowledges the session
}

func onBench(t *testing.T, test func(b *bench)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := &bench{t: t, up: true, known: true}
		b.routers = routers{NewMemory(), b}
		b.desired = spec.Desired{
			BGPPeers: map[string]spec.BGPPeer{"router": {Address: router, RemoteAS: 65000, LocalAS: 65001}},
			AnycastAddresses: map[string]spec.AnycastAddress{"web": {Addresses: []netip.Addr{vip}, Peers: []string{"router"},
				AdvertiseBy: spec.AdvertiseByBGP, WithdrawDelay: spec.Duration(5 * time.Second), Communities: []string{"65000:100"}}},
			VirtualServers: map[string]spec.VirtualServer{"web": {Address: vip}},
		}
		b.Announcer = NewAnnouncer(Config{
			Speaker: b.routers, Routes: b, Services: b, Scripts: b, StartupHold: 5 * time.Second, Log: slog.New(slog.DiscardHandler),
			LastResort: func(service string) bool { return service == b.lastResort },
			Recovered:  func(service string) bool { return service != b.down && service != b.recovering },
			OnJoining:  func() bool { return false },
			Prepared:   func() (string, time.Duration) { return b.lacks, 0 },
			Publish: func(events ...spec.Event) {
				for _, e := range events {
					if e.State == nil {
						b.happened = append(b.happened, string(e.Type))
						continue
					}
					b.happened = append(b.happened, string(e.Kind)+" "+e.State.From+" -> "+e.State.To)
				}
			},
		})
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- b.Run(ctx) }()
		defer func() {
			stop()
			if err := <-ended; err != nil {
				t.Error(err)
			}
		}()
		test(b)
	})
}

func (b *bench) SetLocal(a []netip.Addr) ([]netip.Addr, error) {
	return replaceRoutes(&b.local, a), nil
}

func (b *bench) SetAnnounced(a []netip.Addr) ([]netip.Addr, error) {
	return replaceRoutes(&b.routes, a), nil
}

// Failover is FailoverIf without a condition.
func (b *bench) Failover(ctx context.Context, name string) {
	_ = b.FailoverIf(ctx, name, func(spec.AnycastState) error { return nil })
}

func (b *bench) Service(s string) (up, known bool) { return b.up && s != b.down, b.known }
func (b *bench) Scripts() map[string]spec.CheckScriptStatus {
	return b.scripts
}

// routers simulates the speaker's peers under the test's control.
type routers struct {
	*Memory
	b *bench
}

// recordedStops returns whether each stop of the speaker was graceful.
func (b *bench) recordedStops() []bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.stops)
}

func (r routers) Stop(graceful bool) {
	r.b.mu.Lock()
	r.b.stops = append(r.b.stops, graceful)
	r.b.mu.Unlock()
	r.Memory.Stop(graceful)
}

func (r routers) Peers() map[string]Session {
	all := map[string]Session{}
	for name, v := range r.current().Peers {
		if v.LocalAS == wrongAS {
			all[name] = Session{Reason: "bad AS"}
			continue
		}
		if time.Now().Before(r.b.confirmedAt) {
			all[name] = Session{Begins: true, confirming: true}
			continue
		}
		all[name] = Session{Established: !r.b.unresponsive && !r.b.begins, Begins: r.b.begins, Reason: map[bool]string{true: "it does not answer"}[r.b.unresponsive]}
	}
	return all
}

// begin starts the announcer.
func (b *bench) begin() {
	b.Set(b.desired)
	b.Begin()
	synctest.Wait()
}

// again simulates a health change.
func (b *bench) again() {
	b.Trigger()
	synctest.Wait()
}

func (b *bench) wants(when string, state spec.AnycastState, reason string, routes map[netip.Addr]Route) {
	b.t.Helper()
	_, addresses := b.Status()
	if is := addresses[b.name()]; is.State != state || is.Reason != reason {
		b.t.Errorf("%s: the state is %s (%s), want %s (%s)", when, is.State, is.Reason, state, reason)
	}
	wanted := b.routers.current()
	if diff := cmp.Diff(len(routes), len(wanted.Routes)); diff != "" {
		b.t.Errorf("%s: routes (-want +got):\n%s", when, diff)
	}
	if diff := cmp.Diff(routes[vip], wanted.Routes[vip]); diff != "" {
		b.t.Errorf("%s: the route (-want +got):\n%s", when, diff)
	}
}

func preferredRoute() map[netip.Addr]Route {
	return map[netip.Addr]Route{vip: {Peers: []string{"router"}, Communities: []uint32{65000<<16 | 100}}}
}

func lastResortRoute() map[netip.Addr]Route {
	route := preferredRoute()[vip]
	route.LastResort = true
	return map[netip.Addr]Route{vip: route}
}

func TestAnnouncer_FollowsHealth(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.wants("while the service is up", spec.AnycastAdvertised, "", preferredRoute())
		b.up = false
		b.again()
		b.wants("with the service down", spec.AnycastLastResort, "virtual server web is down", lastResortRoute())
		v := b.desired.AnycastAddresses["web"]
		v.OnFailure = spec.Withdraw
		b.desired.AnycastAddresses = map[string]spec.AnycastAddress{"web": v}
		b.Set(b.desired)
		synctest.Wait()
		b.wants("with on_failure = withdraw", spec.AnycastWithdrawn, "virtual server web is down", nil)
		b.up = true
		b.again()
		b.wants("with the service up again", spec.AnycastAdvertised, "", preferredRoute())
		if diff := cmp.Diff([]string{"bgp_peer  -> established", "anycast_address  -> advertised", "anycast_address advertised -> last_resort",
			"anycast_address last_resort -> withdrawn", "anycast_address withdrawn -> advertised"}, b.happened); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}

// After a director was cut off, its services come back one after another.
func TestAnnouncer_ComesBackWithAllServices(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.VirtualServers["mail"] = spec.VirtualServer{Address: vip}
		b.down = "mail"
		b.begin()
		b.wants("with one service of two", spec.AnycastAdvertised, "", preferredRoute())
		for name, wait := range map[string]func(){
			"when the other one is back":            func() { b.down = ""; b.again() },
			"when it has stayed down for that long": func() { time.Sleep(5 * time.Second); synctest.Wait() },
		} {
			b.up = false
			b.again()
			b.wants("with none", spec.AnycastLastResort, "virtual server mail, web is down", lastResortRoute())
			b.up, b.down = true, "mail"
			b.again()
			b.wants("with the first one back", spec.AnycastLastResort, "virtual server mail has not recovered yet, although others have", lastResortRoute())
			wait()
			b.wants(name, spec.AnycastAdvertised, "", preferredRoute())
		}
	})
}

// A router that has the routes of the previous process drops them once there is a session that does not announce them.
func TestAnnouncer_HasNoSessionBeforeItCanServe(t *testing.T) {
	onBench(t, func(b *bench) {
		b.known, b.up = false, false
		b.begin()
		b.wants("before the first checks", spec.AnycastWithdrawn, "the first health checks have not finished yet", nil)
		if len(b.routers.Peers()) > 0 {
			t.Error("there is a session already")
		}
		b.known, b.up, b.lacks = true, true, "it is not prepared"
		b.again()
		b.wants("before the machine is prepared", spec.AnycastWithdrawn, "it is not prepared", nil)
		if _, addresses := b.Status(); addresses["web"].IsTrouble() {
			t.Error("it takes a wait after the start for trouble")
		}
		time.Sleep(longestWait)
		b.again()
		if _, addresses := b.Status(); !addresses["web"].IsTrouble() {
			t.Error("it waits for good, and says of no trouble")
		}
		b.lacks = ""
		b.again()
		b.wants("after that", spec.AnycastAdvertised, "", preferredRoute())
	})
}

func TestAnnouncer_WaitsForFirstChecksNoLongerThanStartupHold(t *testing.T) {
	onBench(t, func(b *bench) {
		b.known, b.up = false, false
		b.begin()
		time.Sleep(6 * time.Second)
		synctest.Wait()
		b.wants("after startup_hold", spec.AnycastLastResort, "virtual server web is down", lastResortRoute())
	})
}

func TestAnnouncer_ReportsAnUnadvertisedAddress(t *testing.T) {
	onBench(t, func(b *bench) {
		b.unresponsive = true
		b.begin()
		b.wants("with a router that does not answer", spec.AnycastNoPeer, "BGP peer router: it does not answer", lastResortRoute())
	})
}

// A session that is still starting causes no event.
func TestAnnouncer_WaitsForTheSessionBeforeReportingItDown(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begins = true
		b.begin()
		b.wants("while the session begins", spec.AnycastWithdrawn, "BGP peer router: the session is starting", preferredRoute())
		b.begins, b.unresponsive = false, true
		b.again()
		b.wants("when the router has not answered", spec.AnycastNoPeer, "BGP peer router: it does not answer", lastResortRoute())
		if diff := cmp.Diff([]string{"anycast_address  -> withdrawn", "bgp_peer  -> down", "anycast_address withdrawn -> no_peer"}, b.happened); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}

// A router of the other family does not count.
func TestAnnouncer_NamesTheAddressThatNoRouterLearns(t *testing.T) {
	onBench(t, func(b *bench) {
		v := b.desired.AnycastAddresses["web"]
		v.Addresses = append(v.Addresses, netip.MustParseAddr("2001:db8::100"))
		b.desired.AnycastAddresses["web"] = v
		b.begin()
		if _, addresses := b.Status(); addresses["web"].Reason != "no BGP peer has an IPv6 address, which 2001:db8::100 needs" {
			t.Errorf("the state is %+v", addresses["web"])
		}
	})
}

func TestAnnouncer_AnnouncesNothingWithoutAService(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.VirtualServers = nil
		b.begin()
		b.wants("without a service", spec.AnycastWithdrawn, "no virtual server is at 203.0.113.100", nil)
	})
}

func TestLeave_WithdrawsFirstAndKeepsServingForAWhile(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		began := time.Now()
		left := make(chan struct{})
		go func() { b.Leave(context.Background()); close(left) }()
		synctest.Wait()
		b.wants("while it leaves", spec.AnycastWithdrawn, "the agent is stopping", nil)
		if len(b.recordedStops()) > 0 || len(b.routers.Peers()) != 1 {
			t.Error("the session ended before routers had time to hear of it")
		}
		<-left
		if took := time.Since(began); took != 5*time.Second {
			t.Errorf("it took %s, want withdraw_delay", took)
		}
		if diff := cmp.Diff([]bool{false}, b.recordedStops()); diff != "" {
			t.Errorf("ends of sessions, whether gracefully (-want +got):\n%s", diff)
		}
		if len(b.local) != 1 {
			t.Error("the machine takes no packets any more")
		}
	})
}

func TestSuspend_KeepsTheRoutesWithGracefulRestart(t *testing.T) {
	onBench(t, func(b *bench) {
		v := b.desired.BGPPeers["router"]
		v.GracefulRestart = spec.Duration(30 * time.Second)
		b.desired.BGPPeers["router"] = v
		b.begin()
		b.Suspend(context.Background())
		if diff := cmp.Diff([]bool{true}, b.recordedStops()); diff != "" {
			t.Errorf("ends of sessions, whether gracefully (-want +got):\n%s", diff)
		}
		_, addresses := b.Status()
		if is := addresses["web"].State; is != spec.AnycastAdvertised {
			t.Errorf("the address was %s before the session ended", is)
		}
		b.Continue()
		b.wants("after a failed upgrade", spec.AnycastAdvertised, "", preferredRoute())
	})
}

func TestAnnouncer_LeavesItToARoutingDaemon(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.AnycastAddresses["web"] = spec.AnycastAddress{Addresses: []netip.Addr{vip}, AdvertiseBy: spec.AdvertiseByKernelRoute}
		b.begin()
		b.wants("with a routing daemon", spec.AnycastAdvertised, "", nil)
		if len(b.routes) != 1 {
			t.Errorf("the kernel has the routes %v", b.routes)
		}
		b.up = false
		b.again()
		b.wants("with the service down", spec.AnycastWithdrawn, "virtual server web is down", nil)
		if len(b.routes) != 0 {
			t.Errorf("the kernel still has the routes %v", b.routes)
		}
	})
}

func TestFailover_LeavesTheAddressToOthers(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.happened = nil
		began := time.Now()
		b.Failover(context.Background(), "web")
		if took := time.Since(began); took != 5*time.Second {
			t.Errorf("it took %s, want withdraw_delay", took)
		}
		away := func(when string) {
			t.Helper()
			b.wants(when, spec.AnycastWithdrawn, "it is left to other directors until lvs-agent failover --undo "+b.name(), nil)
		}
		away("after a failover")
		b.Failover(context.Background(), "web")
		if took := time.Since(began); took != 5*time.Second {
			t.Error("it waited again, for nobody")
		}
		b.up = false
		b.again()
		b.up = true
		b.again()
		away("after a change of health")
		b.rename("other")
		away("under another name")
		if diff := cmp.Diff([]string{"other"}, b.Away()); diff != "" {
			t.Errorf("what the next process is told (-want +got):\n%s", diff)
		}
		b.EndFailover("other")
		route := preferredRoute()[vip]
		route.Peers = []string{"peer-of-other"}
		b.wants("after its end", spec.AnycastAdvertised, "", map[netip.Addr]Route{vip: route})
		if diff := cmp.Diff([]string{"failover_begun", "anycast_address advertised -> withdrawn", "failover_ended",
			"anycast_address withdrawn -> advertised"}, b.happened); diff != "" {
			t.Errorf("events (-want +got):\n%s", diff)
		}
	})
}

// The next process continues a failover.
func TestFailoverIf_ShowsItsIntentAndKeepsTheRouteWhenRejected(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		rejected := errors.New("no other director")
		err := b.FailoverIf(t.Context(), "web", func(spec.AnycastState) error {
			if _, addresses := b.Status(); !addresses["web"].Failover || addresses["web"].State != spec.AnycastAdvertised {
				t.Errorf("other directors see %+v, want an advertised address that is failing over", addresses["web"])
			}
			return rejected
		})
		if _, addresses := b.Status(); !errors.Is(err, rejected) || addresses["web"].Failover || addresses["web"].State != spec.AnycastAdvertised {
			t.Errorf("error %v and %+v, want the rejection and an advertised address", err, addresses["web"])
		}
	})
}

func TestTakeOver_KeepsAFailover(t *testing.T) {
	onBench(t, func(b *bench) {
		b.TakeOver([]string{"web"})
		b.begin()
		b.wants("after an upgrade", spec.AnycastWithdrawn, "it is left to other directors until lvs-agent failover --undo web", nil)
	})
}

// A rename causes no event, and preserves the time of the last state change.
func TestAnnouncer_FollowsRenames(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		peers, addresses := b.Status()
		b.happened = nil
		time.Sleep(time.Minute)
		b.rename("other")
		renamed, others := b.Status()
		if diff := cmp.Diff([]any{peers["router"], addresses["web"]}, []any{renamed["peer-of-other"], others["other"]}, cmpopts.EquateComparable(netip.Addr{})); diff != "" {
			t.Errorf("states (-before +after):\n%s", diff)
		}
		if len(b.happened) > 0 {
			t.Errorf("events: %q", b.happened)
		}
	})
}

// No other director announces the address, so a withdrawal would leave the routers without a route.
func TestStandIn_SurvivesARename(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.Failover(b.t.Context(), "web")
		b.StandIn("web", true)
		synctest.Wait()

		b.rename("other")
		if _, addresses := b.Status(); addresses["other"].State != spec.AnycastLastResort {
			t.Errorf("the state is %s, want %s", addresses["other"].State, spec.AnycastLastResort)
		}
	})
}

func TestYield_SurvivesARename(t *testing.T) {
	onBench(t, func(b *bench) {
		b.begin()
		b.OnJoining = func() bool { return true }
		b.Yield("web", "it has missed a change")
		synctest.Wait()

		b.rename("other")
		if _, addresses := b.Status(); addresses["other"].State != spec.AnycastLastResort {
			t.Errorf("the state is %s, want %s", addresses["other"].State, spec.AnycastLastResort)
		}
	})
}

// name is that of the address.
func (b *bench) name() string {
	for name := range b.desired.AnycastAddresses {
		return name
	}
	return ""
}

// rename renames the address and its peer.
func (b *bench) rename(to string) {
	b.t.Helper()
	var err error
	if b.desired, err = b.desired.With(spec.AnycastAddressKind.Rename(b.desired, b.name(), to)...); err == nil {
		b.desired, err = b.desired.With(spec.BGPPeerKind.Rename(b.desired, "router", "peer-of-"+to)...)
	}
	if err != nil {
		b.t.Fatal(err)
	}
	b.Set(b.desired)
	synctest.Wait()
}

func TestAnnouncer_SkipsTheWithdrawDelayWithoutRouters(t *testing.T) {
	onBench(t, func(b *bench) {
		b.Unheard = true
		b.begin()
		began := time.Now()
		b.Leave(context.Background())
		if took := time.Since(began); took != 0 {
			t.Errorf("it took %s", took)
		}
	})
}

func TestAnnouncer_IsIdleAfterARecoveringAddressIsDeleted(t *testing.T) {
	onBench(t, func(b *bench) {
		b.desired.VirtualServers["mail"] = spec.VirtualServer{Address: vip}
		b.up = false
		b.begin()

		b.up = true
		b.down = "mail"
		b.again()

		b.Set(spec.Desired{BGPPeers: b.desired.BGPPeers})
		time.Sleep(2 * b.StartupHold)

		if again := b.pass(); again != 0 {
			t.Errorf("the next pass is due in %s, want none", again)
		}
	})
}
