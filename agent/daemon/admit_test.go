package daemon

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

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMistakeIsRejectedAndNothingIsStored(t *testing.T) {
	t.Parallel()
	byScript := putService(func(v *spec.VirtualServer) {
		v.HealthCheck = new(spec.DefaultHealthCheck())
		v.HealthCheck.Script = &spec.ScriptCheck{Name: "gate"}
	})
	inGroup := newWrite("vrrp-instances/other", instanceOn("down0", "192.0.2.200"), withOtherRouterID, inSyncGroup)
	withNAT := []write{forwardingOn, putService(usingNAT)}

	for name, c := range map[string]struct {
		setup   []write
		mistake write
		reason  string
	}{
		"path": {
			mistake: putService(checkPath("/typo")),
			reason:  "2 real servers fail the health check, such as 192.0.2.21:80: status 404",
		},
		"path with fail_open": {
			mistake: putService(checkPath("/typo"), failingOpen),
			reason:  "status 404",
		},
		"path with sorry server": {
			mistake: putService(checkPath("/typo"), withSorryServer),
			reason:  "status 404",
		},
		"path that backups pass": {
			setup:   []write{putServer(newA, asBackupServer)},
			mistake: putService(checkPath("/v2")),
			reason:  "status 404",
		},
		"quorum": {
			mistake: putService(quorum(3)),
			reason:  "weight 2, and the quorum needs 3",
		},
		"hysteresis": {
			mistake: putService(quorum(2), hysteresis(1)),
			reason:  "the quorum needs 3",
		},
		"dead group": {
			mistake: putGroup(deadA, deadB),
			reason:  "connection refused",
		},
		"last healthy server": {
			setup:   []write{putServer(deadA), putServer(oldA, weight(0))},
			mistake: putServer(oldB, weight(0)),
			reason:  "192.0.2.91:80 fails",
		},
		"address of the service": {
			mistake: putService(onOtherVIP),
			reason:  "no VRRP instance or anycast address has 192.0.2.101",
		},
		"address of the instance": {
			mistake: putInstance(withOtherVIP),
			reason:  "removes its address 192.0.2.100",
		},
		"interface": {
			mistake: putInstance(onInterface("down0")),
			reason:  "is down",
		},
		"tracked interface": {
			mistake: putInstance(trackingInterface("down0", spec.Track{})),
			reason:  "tracks interface down0, which is down",
		},
		"new tracker": {
			setup:   []write{putScript("fail")},
			mistake: putInstance(trackingScript),
			reason:  "fails: exit status 1",
		},
		"inverse tracker": {
			mistake: putInstance(trackingService(spec.Track{Inverse: true})),
			reason:  "which is up",
		},
		"tracked script": {
			setup:   []write{putScript("pass"), putInstance(trackingScript)},
			mistake: putScript("fail"),
			reason:  "would start to fail",
		},
		"script of a check": {
			setup:   []write{putScript("pass"), byScript},
			mistake: putScript("fail"),
			reason:  "exit status 1",
		},
		"nat without forwarding": {
			mistake: putService(usingNAT),
			reason:  "nat needs IP forwarding",
		},
		"forwarding off": {
			setup:   withNAT,
			mistake: forwardingOff,
			reason:  "turns IP forwarding off",
		},
		"forwarding unset": {
			setup:   withNAT,
			mistake: putSysctls(spec.IPVSSysctls{Conntrack: new(true)}),
			reason:  "turns IP forwarding off",
		},
		"VIP of a real server": {
			mistake: putInstance(alsoHolding("192.0.2.21")),
			reason:  "it is the address of real server web/192.0.2.21:80",
		},
		"gateway": {
			setup:   append(withNAT[:2:2], putInstance(alsoHolding("192.0.2.99"))),
			mistake: putInstance(alsoHolding("192.0.2.98")),
			reason:  "removes 192.0.2.99, the gateway",
		},
		"sync group": {
			setup:   []write{putInstance(inSyncGroup)},
			mistake: inGroup,
			reason:  `"web" would lose its VIPs`,
		},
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
				if a.sys.Store.Desired().Revision != revision || !a.holds(initialVIP) {
					t.Error("the rejected write had an effect")
				}
				a.wantNoOutage()
				if response := a.request(http.MethodPut, c.mistake, unverified); response.Code >= 300 {
					t.Errorf("without verification: %s", response.Body)
				}
			})
		})
	}
}

func TestForwardingMayBeTurnedOffOnceNoServiceNeedsIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, putSysctls(spec.IPVSSysctls{IPForward: new(true), IPv6Forward: new(true)}), putService(usingNAT))
		a.accepts(forwardingOn, putService(), forwardingOff)
	})
}

func TestGatewayMovesInTwoSteps(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, forwardingOn, putService(usingNAT), putInstance(alsoHolding("192.0.2.99")))
		a.accepts(putInstance(alsoHolding("192.0.2.98", "192.0.2.99")), putInstance(alsoHolding("192.0.2.98")), putService(), putInstance(alsoHolding("192.0.2.97")))
	})
}

// The provider writes the backups first, and they can detect neither mistake.
func TestDryRunRejectsWhatOnlyTheActiveDirectorCanDetect(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, forwardingOn, putServer(deadA))
		a.sys.Verifier.Unforwardable = func(_ context.Context, d spec.Desired) error {
			if _, dead := d.RealServers["web"][deadA]; dead || d.VirtualServers["web"].ForwardingMethod != spec.NAT {
				return nil
			}
			return errors.New("no route back")
		}
		a.sys.Verifier.AddressConflict = func(_ context.Context, d spec.Desired) error {
			v := d.VRRPInstances["web"]
			return fmt.Errorf("taken: %v", v.AddressesOn())
		}
		for w, want := range map[write]string{putService(usingNAT): "no route back", putInstance(alsoHolding("192.0.2.1")): "taken: map[eth0:[192.0.2.1/24]]"} {
			if reason := a.send(w.dryRun()); !strings.Contains(reason, want) {
				t.Errorf("the reason is %q, want %q", reason, want)
			}
		}
		a.accepts(putInstance(priority(120)))
	})
}

func TestExplicitRequestsTakeEffect(t *testing.T) {
	t.Parallel()
	fenced := putService(withoutDraining, func(v *spec.VirtualServer) { v.OnFailure = spec.Remove })

	for name, c := range map[string]struct {
		plan   spec.PlannedEdit
		writes []write
	}{
		"destroy": {
			writes: []write{deleteServer(oldA), deleteServer(oldB)},
		},
		"weight 0": {
			writes: []write{putServer(oldA, weight(0)), putServer(oldB, weight(0))},
		},
		"empty group": {
			writes: []write{putGroup()},
		},
		"weight 0, a dead server last": {
			plan:   spec.PlannedEdit{Compound: true, Weights: weights{oldA: 0, oldB: 0, deadA: 0}},
			writes: []write{putServer(deadA), putServer(oldA, weight(0)), putServer(oldB, weight(0))},
		},
		"fenced group": {
			writes: []write{fenced, putGroup(deadA)},
		},
		"fenced servers": {
			plan:   replacesBoth,
			writes: []write{fenced, deleteServer(oldA), deleteServer(oldB)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newServingAgent(t)
				a.plan("p", c.plan)
				a.accepts(c.writes...)
				if len(a.table.serving()) > 0 {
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
		a.accepts(putService(checkPath("/v2")))
	})
}

func TestChangeThatCannotAffectHealthProbesNothing(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		before := a.backends.probes.Load()
		a.accepts(putService(scheduler("rr")), putServer(oldA, weight(5)), putServer(oldB, weight(0)), putGroup(oldA))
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
		a.accepts(putScript("pass"), putInstance(trackingScript))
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
		for i, server := range (servers{oldA, oldB}) {
			writes.Go(func() {
				reasons[i] = a.send(putServer(server, ownCheckPath("/typo")))
			})
		}
		writes.Wait()
		if (reasons[0] == "") == (reasons[1] == "") {
			t.Errorf("want exactly one rejection: %q", reasons)
		}
	})
}

func TestServiceThatFailsOpenKeepsItsVIPAndAcceptsAnyCheck(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		broken := putService(checkPath("/typo"), failingOpen, func(v *spec.VirtualServer) { v.HealthCheck.Fall = 1 })
		a.request(http.MethodPut, broken, unverified)
		a.await("it fails open", func() bool { return a.reporter.Status(t.Context()).VirtualServers["web"].FailingOpen })
		if a.send(putInstance(withOtherVIP)) == "" {
			t.Error("its VIP was removed")
		}
		a.accepts(putService(checkPath("/another-typo"), failingOpen))
	})
}

func TestTypoInTheChecksOfAllSingleServersTakesOutNone(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t)
		a.plan("p", spec.PlannedEdit{Compound: true, Rechecks: true, Weights: weights{oldA: 1, oldB: 1}})
		if a.send(putServer(oldA, ownCheckPath("/typo"))) == "" {
			t.Error("the first server was taken out")
		}
		a.accepts(putServer(oldA, ownCheckPath("/v1")))
	})
}

func TestServerSwitchesToDirectRoutingOnlyWithoutConnections(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newServingAgent(t, forwardingOn, putServer(oldA, func(s *spec.RealServer) { s.ForwardingMethod = spec.NAT }))
		withConnections := func(c ipvs.Connections) {
			a.table.SetConnections(ipvs.DestinationKey{Service: ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.100:80")),
				Address: oldA}, c)
		}
		a.sys.Balancer.Refresh(t.Context()) // the status now has a recent count of 0
		withConnections(ipvs.Connections{Inactive: 1})
		if reason := a.send(putServer(oldA)); !strings.Contains(reason, "192.0.2.21:80 has connections") {
			t.Errorf("the reason is %q", reason)
		}
		withConnections(ipvs.Connections{})
		a.accepts(putServer(oldA))
	})
}
