package agent

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	tracksGate   = `,"track_scripts":{"gate":{}}`
	removesOld   = `"compound":true,"removes":["@21:80","@22:80"]`
	replacesBoth = removesOld + `,"weights":{"@31:80":1,"@32:80":1}`
)

func TestMistakeIsRejectedAndNothingIsStored(t *testing.T) {
	t.Parallel()
	byScript := write{"virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"dr","health_check":{"script":{"name":"gate"}}}`}
	inGroup := write{"vrrp-instances/other", `{"virtual_router_id":52,"interface":"down0","virtual_addresses":["192.0.2.200/24"],"sync_group":"g"}`}
	withNAT := []write{putSysctls(`"ip_forward":true`), putNAT()}
	for name, c := range map[string]struct {
		setup   []write
		mistake write
		reason  string
	}{
		"path":                    {nil, putWeb(100, 80, "/typo", ""), "2 real servers fail the health check, such as 192.0.2.21:80: status 404"},
		"path with fail_open":     {nil, putWeb(100, 80, "/typo", `,"fail_open":{}`), "status 404"},
		"path with sorry server":  {nil, putWeb(100, 80, "/typo", `,"sorry_server":{"address":"192.0.2.39","port":80}`), "status 404"},
		"path that backups pass":  {[]write{{deleteServer("31:80").path, `{"backup":true}`}}, putWeb(100, 80, "/v2", ""), "status 404"},
		"quorum":                  {nil, putWeb(100, 80, "/v1", `,"quorum":{"weight":3}`), "weight 2, and the quorum needs 3"},
		"hysteresis":              {nil, putWeb(100, 80, "/v1", `,"quorum":{"weight":2,"hysteresis":1}`), "the quorum needs 3"},
		"dead group":              {nil, putGroup("91:80", "92:80"), "connection refused"},
		"last healthy server":     {[]write{putServer("91:80", 1), putServer("21:80", 0)}, putServer("22:80", 0), "192.0.2.91:80 fails"},
		"address of the service":  {nil, putWeb(101, 80, "/v1", ""), "no VRRP instance or anycast address has 192.0.2.101"},
		"address of the instance": {nil, putInstance(101, "eth0", ""), "removes its address 192.0.2.100"},
		"interface":               {nil, putInstance(100, "down0", ""), "is down"},
		"tracked interface":       {nil, putInstance(100, "eth0", `,"track_interfaces":{"down0":{}}`), "tracks interface down0, which is down"},
		"new tracker":             {[]write{putScript("fail")}, putInstance(100, "eth0", tracksGate), "fails: exit status 1"},
		"inverse tracker":         {nil, putInstance(100, "eth0", `,"track_virtual_servers":{"web":{"inverse":true}}`), "which is up"},
		"tracked script":          {[]write{putScript("pass"), putInstance(100, "eth0", tracksGate)}, putScript("fail"), "would start to fail"},
		"script of a check":       {[]write{putScript("pass"), byScript}, putScript("fail"), "exit status 1"},
		"nat without forwarding":  {nil, putNAT(), "nat needs IP forwarding"},
		"forwarding off":          {withNAT, putSysctls(`"ip_forward":false`), "turns IP forwarding off"},
		"forwarding unset":        {withNAT, putSysctls(`"conntrack":true`), "turns IP forwarding off"},
		"VIP of a real server":    {nil, putExcluded(21), "it is the address of real server web/192.0.2.21:80"},
		"gateway":                 {append(withNAT[:2:2], putExcluded(99)), putExcluded(98), "removes 192.0.2.99, the gateway"},
		"sync group":              {[]write{putInstance(100, "eth0", `,"sync_group":"g"`)}, inGroup, `"web" would lose its VIPs`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t, c.setup...)
				a.links.SetFailure("down0", "down0 is down")
				revision := a.sys.Store.Desired().Revision
				if reason := a.send(c.mistake); !strings.Contains(reason, c.reason) {
					t.Errorf("the reason is %q, want %q", reason, c.reason)
				}
				if a.sys.Store.Desired().Revision != revision || !a.holds(100) {
					t.Error("the rejected write had an effect")
				}
				a.wantNoOutage()
				if response := a.request(http.MethodPut, c.mistake, false); response.Code >= 300 {
					t.Errorf("without verification: %s", response.Body)
				}
			})
		})
	}
}

func TestForwardingMayBeTurnedOffOnceNoServiceNeedsIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putSysctls(`"ip_forward":true,"ipv6_forward":true`), putNAT())
		a.accepts(putSysctls(`"ip_forward":true`), putWeb(100, 80, "/v1", ""), putSysctls(`"ip_forward":false`))
	})
}

func TestGatewayMovesInTwoSteps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putSysctls(`"ip_forward":true`), putNAT(), putExcluded(99))
		a.accepts(putExcluded(98, 99), putExcluded(98), putWeb(100, 80, "/v1", ""), putExcluded(97))
	})
}

// The provider writes the backups first, and they can detect neither mistake.
func TestDryRunRejectsWhatOnlyTheActiveDirectorCanDetect(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putSysctls(`"ip_forward":true`), putServer("91:80", 1))
		a.sys.Verifier.Unforwardable = func(_ context.Context, d spec.Desired) error {
			if _, dead := d.RealServers["web"][netip.MustParseAddrPort("192.0.2.91:80")]; dead || d.VirtualServers["web"].ForwardingMethod != spec.NAT {
				return nil
			}
			return errors.New("no route back")
		}
		a.sys.Verifier.AddressConflict = func(_ context.Context, d spec.Desired) error {
			v := d.VRRPInstances["web"]
			return fmt.Errorf("taken: %v", v.AddressesOn())
		}
		for w, want := range map[write]string{putNAT(): "no route back", putExcluded(1): "taken: map[eth0:[192.0.2.1/24]]"} {
			if reason := a.send(write{w.path + "?dry_run=true", w.body}); !strings.Contains(reason, want) {
				t.Errorf("the reason is %q, want %q", reason, want)
			}
		}
		a.accepts(putInstance(100, "eth0", `,"priority":120`))
	})
}

func TestExplicitRequestsTakeEffect(t *testing.T) {
	t.Parallel()
	fenced := putWeb(100, 80, "/v1", `,"on_failure":"remove","drain_timeout":"0s"`)
	for name, c := range map[string]struct {
		plan   string
		writes []write
	}{
		"destroy":     {"", []write{deleteServer("21:80"), deleteServer("22:80")}},
		"weight 0":    {"", []write{putServer("21:80", 0), putServer("22:80", 0)}},
		"empty group": {"", []write{{putGroup().path, `{"servers":{}}`}}},
		"weight 0, a dead server last": {`"compound":true,"weights":{"@21:80":0,"@22:80":0,"@91:80":0}`,
			[]write{putServer("91:80", 1), putServer("21:80", 0), putServer("22:80", 0)}},
		"fenced group":   {"", []write{fenced, putGroup("91:80")}},
		"fenced servers": {replacesBoth, []write{fenced, deleteServer("21:80"), deleteServer("22:80")}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.plan("p", c.plan)
				if a.accepts(c.writes...); a.table.serving() != "" {
					t.Errorf("%s still serve", a.table.serving())
				}
			})
		})
	}
}

func TestFailureThatTheOldCheckSeesTooIsNotARegression(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.backends.outage.Store(true)
		a.accepts(putWeb(100, 80, "/v2", ""))
	})
}

func TestChangeThatCannotAffectHealthProbesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		before := a.backends.probes.Load()
		a.accepts(putWeb(100, 80, "/v1", `,"scheduler":"rr"`), putServer("21:80", 5), putServer("22:80", 0), putGroup("21:80"))
		if n := a.backends.probes.Load() - before; n > 0 {
			t.Errorf("%d probes", n)
		}
	})
}

func TestNewTrackerCausesNoFaultBeforeItsFirstResult(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		before, _ := a.sys.Engine.InstanceStatus("web")
		a.accepts(putScript("pass"), putInstance(100, "eth0", tracksGate))
		if after, _ := a.sys.Engine.InstanceStatus("web"); after.State != spec.InstanceActive || !after.Since.Equal(before.Since) {
			t.Errorf("the instance is %s since %s, and was active since %s", after.State, after.Since, before.Since)
		}
	})
}

func TestConcurrentWritesDoNotRelyOnEachOthersServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		var reasons [2]string
		var writes sync.WaitGroup
		for i, server := range []string{"21:80", "22:80"} {
			writes.Go(func() {
				reasons[i] = a.send(write{deleteServer(server).path, `{"health_check":{"interval":"1h","http":{"path":"/typo"}}}`})
			})
		}
		if writes.Wait(); (reasons[0] == "") == (reasons[1] == "") {
			t.Errorf("want exactly one rejection: %q", reasons)
		}
	})
}

func TestEditOfSeveralResourcesServesInEveryOrder(t *testing.T) {
	t.Parallel()
	old := []write{deleteServer("21:80"), deleteServer("22:80")}
	port := putWeb(100, 81, "/v1", "")
	for name, c := range map[string]struct {
		plan   string
		orders [][]write
		want   string
	}{
		"new addresses":     {replacesBoth, orders(old[0], old[1], putServer("31:80", 1), putServer("32:80", 1)), "31:80 32:80"},
		"unknown addresses": {removesOld + `,"adds_unknown":true`, orders(old[0], old[1], putServer("31:80", 1)), "31:80"},
		"one new server is dead": {removesOld + `,"weights":{"@31:80":1,"@91:80":1}`,
			orders(old[0], old[1], putServer("31:80", 1), putServer("91:80", 1)), "31:80"},
		"weights": {`"compound":true,"weights":{"@21:80":0,"@22:80":0,"@31:80":1}`,
			orders(putServer("21:80", 0), putServer("22:80", 0), putServer("31:80", 1)), "31:80"},
		"check and group": {replacesBoth + `,"updates":"TAG"`, orders(putWeb(100, 80, "/v2", ""), putGroup("31:80", "32:80")), "31:80 32:80"},
		"quorum and server": {`"compound":true,"weights":{"@31:80":1},"updates":"TAG"`,
			orders(putWeb(100, 80, "/v1", `,"quorum":{"weight":3}`), putServer("31:80", 1)), "21:80 22:80 31:80"},
		"port": {removesOld + `,"weights":{"@21:81":1},"updates":"TAG"`, [][]write{
			{port, putGroup("21:81")}, {old[0], old[1], port, putServer("21:81", 1)}, {port, putServer("21:81", 1), old[0], old[1]}}, "21:81"},
	} {
		for i, order := range c.orders {
			t.Run(fmt.Sprint(name, i), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					a := newServingAgent(t)
					a.plan("p", c.plan)
					if a.accepts(order...); a.staged() {
						t.Errorf("still staged after %v", order)
					}
					a.awaitServing(c.want)
					a.wantNoOutage()
				})
			})
		}
	}
}

func TestDeadReplacementsFailInEveryOrderAndTheOldServersStay(t *testing.T) {
	t.Parallel()
	for i, order := range orders(deleteServer("21:80"), deleteServer("22:80"), putServer("91:80", 1), putServer("92:80", 1)) {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.plan("p", removesOld+`,"weights":{"@91:80":1,"@92:80":1}`)
				var reasons string
				for _, w := range order {
					reasons += a.send(w)
				}
				if !strings.Contains(reasons, "connection refused") || a.table.serving() != "21:80 22:80" {
					t.Errorf("after %v, %q serve: %s", order, a.table.serving(), reasons)
				}
				a.plan("fix", `"compound":true,"removes":["@91:80","@92:80"],"weights":{"@31:80":1}`)
				a.accepts(deleteServer("91:80"), deleteServer("92:80"), putServer("31:80", 1))
				a.awaitServing("31:80")
				a.wantNoOutage()
			})
		})
	}
}

func TestOldVIPServesUntilTheServiceHasTheNewOne(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, order := range orders(putInstance(101, "eth0", ""), putWeb(101, 80, "/v1", "")) {
			a := newServingAgent(t)
			a.plan("p", `"compound":true,"updates":"TAG","moves":true,"removes_vip":true,"adds_vip":true`)
			if a.accepts(order[0]); !a.holds(100) || !strings.Contains(a.table.String(), "192.0.2.100:80") {
				t.Errorf("after %v:\n%s\n%s", order[0], a.table, a.links)
			}
			a.accepts(order[1])
			a.await("the service has moved", func() bool {
				return a.holds(101) && !a.holds(100) && strings.Contains(a.table.String(), "192.0.2.101:80")
			})
			a.wantNoOutage()
		}
	})
}

func TestDiscardedPlanDoesNotStageALaterMistake(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.plan("discarded", replacesBoth+`,"updates":"TAG"`)
		a.plan("applied", `"updates":"TAG"`)
		if a.send(putWeb(100, 80, "/v2", "")) == "" {
			t.Error("the check was accepted without its servers")
		}
	})
}

func TestSavedPlanIsStagedAfterALaterPlan(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.plan("saved", replacesBoth)
		a.plan("discarded", `"weights":{"@21:80":5}`)
		if a.accepts(deleteServer("21:80"), deleteServer("22:80")); a.table.serving() != "21:80 22:80" {
			t.Errorf("%q serve", a.table.serving())
		}
	})
}

func stagedAgent(t *testing.T) *servingAgent {
	t.Helper()
	a := newServingAgent(t)
	a.plan("p", replacesBoth)
	a.accepts(deleteServer("21:80"), deleteServer("22:80"))
	return a
}

func TestStageIsReportedAndSurvivesARenameAndAReboot(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := stagedAgent(t)
		a.request(http.MethodPost, write{path: "virtual-servers/web/rename?to=shop"}, false)
		if w := a.Status(t.Context()).VirtualServers["shop"].WarningDetails; len(w) != 1 || w[0].Code != spec.WarningChangeStaged {
			t.Errorf("the warnings are %v", w)
		}
		a.wantNoOutage()

		stored, state := a.sys.Store.Desired(), store.InMemory()
		if _, err := state.Update(func(spec.Desired) ([]spec.Change, error) {
			data, _ := spec.EncodeWithSecrets(stored.Stages["shop"])
			stage, err := spec.DecodeChange(spec.KindStage, "shop", data)
			return []spec.Change{stage, {Kind: spec.KindVirtualServer, Key: "shop", Value: stored.VirtualServers["shop"]}}, err
		}); err != nil {
			t.Fatal(err)
		}
		startAgent(t, state).awaitServing("21:80 22:80")
	})
}

func TestStageEndsOnRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, path := range []string{"virtual-servers/web/stage", "virtual-servers/web"} {
			a := stagedAgent(t)
			a.request(http.MethodDelete, write{path: path}, false)
			if a.table.serving() != "" || len(a.sys.Store.Desired().Stages) > 0 {
				t.Errorf("after DELETE %s, %q serve", path, a.table.serving())
			}
		}
	})
}

func TestPlainDeletesShrinkAStageUntilItEnds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := stagedAgent(t)
		a.setConnections("21:80", 1)
		a.request(http.MethodDelete, deleteServer("21:80"), false)
		a.wantStaged("22:80")
		if draining := a.sys.Store.Desired().Removing("web"); len(draining) != 1 {
			t.Errorf("%v drain, want the deleted server", draining)
		}
		a.request(http.MethodDelete, deleteServer("22:80"), false)
		if a.table.serving() != "" || a.staged() {
			t.Errorf("after the last delete, %q serve, and staged is %t", a.table.serving(), a.staged())
		}
	})
}

func TestAbandonedStageEnds(t *testing.T) {
	t.Parallel()
	gone := []write{deleteServer("21:80"), deleteServer("22:80")}
	for name, c := range map[string]struct {
		writes []write
		after  time.Duration
		want   string
		staged bool
	}{
		"waits for its plan":            {append(gone, putServer("31:80", 1)), time.Minute, "21:80 22:80 31:80", true},
		"ends once it can serve":        {append(gone, putServer("31:80", 1)), time.Hour, "31:80", false},
		"serves while it cannot":        {gone, time.Hour, "21:80 22:80", true},
		"outlasts its deadline":         {gone, 2 * spec.StageLasts, "21:80 22:80", true},
		"rolls back if it is all there": {[]write{putWeb(100, 80, "/v2", "")}, spec.StageLasts, "21:80 22:80", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.plan("p", replacesBoth+`,"updates":"TAG"`)
				a.accepts(c.writes...)
				a.sys.Verifier.ReviewStages(t.Context(), time.Now().Add(c.after))
				a.awaitServing(c.want)
				if path := a.sys.Store.Desired().VirtualServers["web"].HealthCheck.HTTP.Path; a.staged() != c.staged || path != "/v1" {
					t.Errorf("staged: %t, path %s", a.staged(), path)
				}
			})
		})
	}
}

func TestServiceThatFailsOpenKeepsItsVIPAndAcceptsAnyCheck(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		broken := putWeb(100, 80, "/typo", `,"fail_open":{}`)
		broken.body = strings.Replace(broken.body, `"interval"`, `"fall":1,"interval"`, 1)
		a.request(http.MethodPut, broken, false)
		a.await("it fails open", func() bool { return a.Status(t.Context()).VirtualServers["web"].FailingOpen })
		if a.send(putInstance(101, "eth0", "")) == "" {
			t.Error("its VIP was removed")
		}
		a.accepts(putWeb(100, 80, "/another-typo", `,"fail_open":{}`))
	})
}

func TestTypoInTheChecksOfAllSingleServersTakesOutNone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.plan("p", `"compound":true,"rechecks":true,"weights":{"@21:80":1,"@22:80":1}`)
		if a.send(write{deleteServer("21:80").path, `{"health_check":{"http":{"path":"/typo"}}}`}) == "" {
			t.Error("the first server was taken out")
		}
		a.accepts(write{deleteServer("21:80").path, `{"health_check":{"http":{"path":"/v1"}}}`})
	})
}

func TestServerSwitchesToDirectRoutingOnlyWithoutConnections(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putSysctls(`"ip_forward":true`), write{deleteServer("21:80").path, `{"forwarding_method":"nat"}`})
		withConnections := func(c ipvs.Connections) {
			a.table.SetConnections(ipvs.DestinationKey{Service: ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.100:80")),
				Address: netip.MustParseAddrPort("192.0.2.21:80")}, c)
		}
		a.Refresh(t.Context()) // the status now has a recent count of 0
		withConnections(ipvs.Connections{Inactive: 1})
		if reason := a.send(putServer("21:80", 1)); !strings.Contains(reason, "192.0.2.21:80 has connections") {
			t.Errorf("the reason is %q", reason)
		}
		withConnections(ipvs.Connections{})
		a.accepts(putServer("21:80", 1))
	})
}
