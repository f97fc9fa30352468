package daemon

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// slowCheck returns a check that has no result until duringTrial lets it pass.
func slowCheck() *spec.HealthCheck {
	check := httpCheck("/slow")
	check.Timeout = spec.Duration(15 * time.Second)
	return check
}

func withSlowCheck(v *spec.VirtualServer) { v.HealthCheck = slowCheck() }

// duringTrial sends a write with a slowCheck, calls meanwhile during its trial, and returns its response.
func (a *servingAgent) duringTrial(w write, meanwhile func()) *httptest.ResponseRecorder {
	a.t.Helper()
	response := make(chan *httptest.ResponseRecorder, 1)
	go func() { response <- a.request(http.MethodPut, w, verified) }()
	a.await("the trial runs", func() bool { return a.backends.slowProbes.Load() > 0 })
	began := time.Now()
	meanwhile()
	if time.Since(began) > 10*time.Second {
		a.t.Error("the request waited for the trial")
	}
	a.backends.slowPasses.Store(true)
	return <-response
}

func (a *servingAgent) drain(method string, server netip.AddrPort) {
	a.t.Helper()
	if response := a.request(method, write{path: serverPath(server) + "/drain"}, unverified); response.Code >= 300 {
		a.t.Fatal(response.Body)
	}
}

func (a *servingAgent) setConnections(server netip.AddrPort, active uint32) {
	a.table.SetConnections(ipvs.DestinationKey{Service: ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.100:80")),
		Address: server}, ipvs.Connections{Active: active})
}

func (a *servingAgent) wantStaged(want ...netip.AddrPort) {
	a.t.Helper()
	if !a.staged() || !a.table.servesWith(want...) {
		a.t.Errorf("staged: %t; %q serve, want %q", a.staged(), a.table.serving(), want)
	}
}

func TestServerThatIsTakenOutDuringATrialOrAStageStaysOut(t *testing.T) {
	t.Parallel()
	for name, takeOut := range map[string]func(*servingAgent){
		"delete":   func(a *servingAgent) { a.accepts(deleteServer(oldB)) },
		"weight 0": func(a *servingAgent) { a.accepts(putServer(oldB, weight(0))) },
		"group":    func(a *servingAgent) { a.accepts(putGroup(oldA)) },
		"drain":    func(a *servingAgent) { a.drain(http.MethodPost, oldB) },
		"planned delete": func(a *servingAgent) {
			a.plan("p", spec.PlannedEdit{Compound: true, Removes: servers{oldB}})
			a.accepts(deleteServer(oldB))
		},
	} {
		t.Run(name+" during a trial", func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t)
				a.duringTrial(putService(onOtherVIP, withSlowCheck, requiringVIP), func() { takeOut(a) })
				a.wantStaged(oldA)
			})
		})
		t.Run(name+" during a stage", func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t, putService(onOtherVIP, requiringVIP))
				takeOut(a)
				a.wantStaged(oldA)
			})
		})
	}
}

func TestServerReturnsFromMaintenanceDuringAStage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t)
		a.drain(http.MethodPost, oldB)
		a.accepts(putService(onOtherVIP, requiringVIP))
		a.drain(http.MethodDelete, oldB)
		a.accepts(putServer(oldA, weight(0)), putServer(oldA))
		a.wantStaged(oldA, oldB)
	})
}

func TestDeletedServerThatAStageKeepsCanBeDrained(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := stagedAgent(t)
		a.drain(http.MethodPost, oldB)
		a.wantStaged(oldA)
	})
}

func TestTrialIsRepeatedIfItReliedOnADrainedServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t)
		response := a.duringTrial(putService(withSlowCheck, quorum(2)), func() { a.drain(http.MethodPost, oldB) })
		if !strings.Contains(response.Body.String(), "the quorum needs 2") {
			t.Errorf("status %d: %s", response.Code, response.Body)
		}
	})
}

func TestSlowWriteDoesNotUndoALaterRequest(t *testing.T) {
	t.Parallel()
	server := putServer(oldA, func(s *spec.RealServer) { s.HealthCheck = slowCheck() })

	for name, c := range map[string]struct {
		slow, later write
		method      string
	}{
		"deleted server": {
			slow:   server,
			later:  deleteServer(oldA),
			method: http.MethodDelete,
		},
		"weight 0": {
			slow:   server,
			later:  putServer(oldA, weight(0)),
			method: http.MethodPut,
		},
		"deleted service": {
			slow:   putService(withSlowCheck),
			later:  write{path: "virtual-servers/web?cascade=true"},
			method: http.MethodDelete,
		},
		"renamed service": {
			slow:   putService(onOtherVIP, withSlowCheck),
			later:  write{path: "virtual-servers/web/rename?to=shop"},
			method: http.MethodPost,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t, deleteServer(oldB))
				if response := a.duringTrial(c.slow, func() { a.request(c.method, c.later, verified) }); response.Code != http.StatusConflict {
					t.Errorf("status %d:\n%s", response.Code, a.table)
				}
			})
		})
	}
}

func TestConnectionThatOpensDuringTheTrialPreventsDirectRouting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t, forwardingOn, putService(usingNAT))
		response := a.duringTrial(putService(withSlowCheck), func() { a.setConnections(oldA, 1) })
		if !strings.Contains(response.Body.String(), "has connections") {
			t.Errorf("status %d: %s", response.Code, response.Body)
		}
	})
}
