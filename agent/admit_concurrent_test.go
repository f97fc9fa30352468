package agent

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
)

// duringTrial sends a write whose check is /slow, calls meanwhile during its trial, and returns its response.
func (a *servingAgent) duringTrial(w write, meanwhile func()) *httptest.ResponseRecorder {
	a.t.Helper()
	w.body = strings.Replace(w.body, `"interval"`, `"timeout":"15s","interval"`, 1)
	response := make(chan *httptest.ResponseRecorder, 1)
	go func() { response <- a.request(http.MethodPut, w, true) }()
	a.await("the trial runs", func() bool { return a.backends.slowProbes.Load() > 0 })
	began := time.Now()
	if meanwhile(); time.Since(began) > 10*time.Second {
		a.t.Error("the request waited for the trial")
	}
	a.backends.slowPasses.Store(true)
	return <-response
}

func (a *servingAgent) drain(method, server string) {
	a.t.Helper()
	if response := a.request(method, write{path: deleteServer(server).path + "/drain"}, false); response.Code >= 300 {
		a.t.Fatal(response.Body)
	}
}

func (a *servingAgent) setConnections(server string, active uint32) {
	a.table.SetConnections(ipvs.DestinationKey{Service: ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.100:80")),
		Address: netip.MustParseAddrPort("192.0.2." + server)}, ipvs.Connections{Active: active})
}

func (a *servingAgent) wantStaged(servers string) {
	a.t.Helper()
	if !a.staged() || a.table.serving() != servers {
		a.t.Errorf("staged: %t; %q serve, want %q", a.staged(), a.table.serving(), servers)
	}
}

func TestServerThatIsTakenOutDuringATrialOrAStageStaysOut(t *testing.T) {
	t.Parallel()
	for name, takeOut := range map[string]func(*servingAgent){
		"delete":   func(a *servingAgent) { a.accepts(deleteServer("22:80")) },
		"weight 0": func(a *servingAgent) { a.accepts(putServer("22:80", 0)) },
		"group":    func(a *servingAgent) { a.accepts(putGroup("21:80")) },
		"drain":    func(a *servingAgent) { a.drain(http.MethodPost, "22:80") },
		"planned delete": func(a *servingAgent) {
			a.plan("p", `"compound":true,"removes":["@22:80"]`)
			a.accepts(deleteServer("22:80"))
		},
	} {
		t.Run(name+" during a trial", func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t)
				a.duringTrial(requiringVIP(putWeb(101, 80, "/slow", "")), func() { takeOut(a) })
				a.wantStaged("21:80")
			})
		})
		t.Run(name+" during a stage", func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t, requiringVIP(putWeb(101, 80, "/v1", "")))
				takeOut(a)
				a.wantStaged("21:80")
			})
		})
	}
}

func TestServerReturnsFromMaintenanceDuringAStage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t)
		a.drain(http.MethodPost, "22:80")
		a.accepts(requiringVIP(putWeb(101, 80, "/v1", "")))
		a.drain(http.MethodDelete, "22:80")
		a.accepts(putServer("21:80", 0), putServer("21:80", 1))
		a.wantStaged("21:80 22:80")
	})
}

func TestDeletedServerThatAStageKeepsCanBeDrained(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := stagedAgent(t)
		a.drain(http.MethodPost, "22:80")
		a.wantStaged("21:80")
	})
}

func TestTrialIsRepeatedIfItReliedOnADrainedServer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t)
		response := a.duringTrial(putWeb(100, 80, "/slow", `,"quorum":{"weight":2}`), func() { a.drain(http.MethodPost, "22:80") })
		if !strings.Contains(response.Body.String(), "the quorum needs 2") {
			t.Errorf("status %d: %s", response.Code, response.Body)
		}
	})
}

func TestSlowWriteDoesNotUndoALaterRequest(t *testing.T) {
	t.Parallel()
	server := write{deleteServer("21:80").path, `{"health_check":{"interval":"1h","http":{"path":"/slow"}}}`}
	for name, c := range map[string]struct {
		slow, later write
		method      string
	}{
		"deleted server":  {server, deleteServer("21:80"), http.MethodDelete},
		"weight 0":        {server, putServer("21:80", 0), http.MethodPut},
		"deleted service": {putWeb(100, 80, "/slow", ""), write{path: "virtual-servers/web?cascade=true"}, http.MethodDelete},
		"renamed service": {putWeb(101, 80, "/slow", ""), write{path: "virtual-servers/web/rename?to=shop"}, http.MethodPost},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := newAgentWithoutVIP(t, deleteServer("22:80"))
				if response := a.duringTrial(c.slow, func() { a.request(c.method, c.later, true) }); response.Code != http.StatusConflict {
					t.Errorf("status %d:\n%s", response.Code, a.table)
				}
			})
		})
	}
}

func TestConnectionThatOpensDuringTheTrialPreventsDirectRouting(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t, putSysctls(`"ip_forward":true`), putNAT())
		response := a.duringTrial(putWeb(100, 80, "/slow", ""), func() { a.setConnections("21:80", 1) })
		if !strings.Contains(response.Body.String(), "has connections") {
			t.Errorf("status %d: %s", response.Code, response.Body)
		}
	})
}
