package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
)

func TestEventIsPrintedAsOneLine(t *testing.T) {
	t.Parallel()
	web := spec.Event{Kind: spec.KindVRRPInstance, Name: "web"}
	server := spec.Event{Kind: spec.KindRealServer, Name: "web", Server: "192.0.2.21:80"}
	drift := &spec.DriftEvent{Field: "weight", Actual: "9", Want: "1"}
	for want, e := range map[string]spec.Event{
		"VRRP instance web: changed by ci from 192.0.2.2 (priority: 100 -> 150, and 2 more)": with(web, func(e *spec.Event) {
			e.Type, e.By = spec.EventSpecChanged, &spec.Author{Caller: "ci", Source: "192.0.2.2"}
			e.Edit = &spec.EditSummary{Action: "changed", Fields: []spec.FieldEdit{{Field: "priority", From: "100", To: "150"}}, More: 2}
		}),
		"agent started on d1": {Type: spec.EventAgentStarted, Name: "d1"},
		"VRRP instance web: backup -> active, priority 150, active router 192.0.2.11": with(web, func(e *spec.Event) {
			e.Type, e.State = spec.EventStateChanged, &spec.StateChange{From: "backup", To: "active", EffectivePriority: 150, ActiveRouter: "192.0.2.11"}
		}),
		"VRRP instance web: active -> fault, priority 150: interface eth0 is down": with(web, func(e *spec.Event) {
			e.Type, e.Reason, e.State = spec.EventStateChanged, "interface eth0 is down", &spec.StateChange{From: "active", To: "fault", EffectivePriority: 150}
		}),
		"VRRP instance web: failover started": with(web, func(e *spec.Event) { e.Type = spec.EventFailoverBegun }),
		"VRRP instance web: failover ended":   with(web, func(e *spec.Event) { e.Type = spec.EventFailoverEnded }),
		"VRRP instance web: adverts of 192.0.2.12 do not match: address_list": with(web, func(e *spec.Event) {
			e.Type, e.Oddity = spec.EventOdditySeen, &spec.OddityEvent{Oddity: "address_list", Source: "192.0.2.12"}
		}),
		"VRRP instance web: configured": with(web, func(e *spec.Event) {
			e.Type, e.Spec = spec.EventSpecChanged, &spec.ObjectChange{Revision: 17, ETag: "x"}
		}),
		"VRRP instance web: deleted": with(web, func(e *spec.Event) { e.Type, e.Spec = spec.EventSpecChanged, &spec.ObjectChange{Revision: 17} }),
		"real server web/192.0.2.21:80: unhealthy: connection refused": with(server, func(e *spec.Event) {
			e.Type, e.Reason, e.State = spec.EventStateChanged, "connection refused", &spec.StateChange{To: "unhealthy"}
		}),
		"real server web/192.0.2.21:80: changed by another program: weight=9, want 1": with(server, func(e *spec.Event) { e.Type, e.Drift = spec.EventDriftNoticed, drift }),
		"real server web/192.0.2.21:80: repaired: weight=1 was 9":                     with(server, func(e *spec.Event) { e.Type, e.Drift = spec.EventDriftRepaired, drift }),
		"real server web/192.0.2.21:80: maintenance started":                          with(server, func(e *spec.Event) { e.Type, e.Drain = spec.EventDrainBegun, spec.Drain{}.State() }),
		"real server web/192.0.2.21:80: removal ended: removed": with(server, func(e *spec.Event) {
			e.Type, e.Reason, e.Drain = spec.EventDrainEnded, "removed", spec.Drain{Server: &spec.RealServer{}}.State()
		}),
		"VRRP instance: some events were lost: 3 of them": {Type: spec.EventLost, Kind: spec.KindVRRPInstance, Reason: "3 of them"},
		"dropped: too slow": {Type: spec.EventDropped, Reason: "too slow"},
	} {
		e.Time = time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.Local)
		var got strings.Builder
		if err := printEvent(&got, e); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff("2026-01-02 03:04:05.006  "+want+"\n", got.String()); diff != "" {
			t.Errorf("printed (-want +got):\n%s", diff)
		}
	}
}

func with(e spec.Event, change func(*spec.Event)) spec.Event {
	change(&e)
	return e
}

func TestFollowerReconnectsAndReportsLostEvents(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		var requests []string
		director := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/v1/status" {
				fmt.Fprint(w, `{"version":"1.0.0","events":{"revision":9,"compacted":7}}`)
				return
			}
			since := r.URL.Query().Get("since")
			if requests = append(requests, since); len(requests) > 4 {
				cancel()
				return
			}
			switch since {
			case "1": // one event, then the connection breaks
				w.Header().Set("Content-Type", "text/event-stream")
				fmt.Fprint(w, "data: {\"revision\":2,\"type\":\"agent_started\",\"name\":\"d1\"}\n\n")
				_ = http.NewResponseController(w).Flush()
				panic(http.ErrAbortHandler)
			case "2": // the next events are gone already
				w.Header().Set("Content-Type", "application/problem+json")
				w.WriteHeader(http.StatusGone)
			case "7": // without a gap
				w.Header().Set("Content-Type", "text/event-stream")
				fmt.Fprint(w, "data: {\"revision\":8,\"type\":\"agent_started\",\"name\":\"d1\"}\n\n")
			case "8":
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		})}
		network, address := &simnet.Network{}, netip.MustParseAddrPort("127.0.0.1:8443")
		defer network.Close()
		listener, err := network.Listen(address)
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = director.Serve(listener) }()
		c, err := client.New(client.Config{Name: "d1", Endpoint: "http://" + address.String(), Dial: network.Dialer(address.Addr())})
		if err != nil {
			t.Fatal(err)
		}
		var out, complaints bytes.Buffer
		f := eventPrinter{director: c, after: 1, out: &out, errOut: &complaints, print: printJSON}
		if err := f.run(ctx); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff([]string{"1", "2", "7", "8", "8"}, requests); diff != "" {
			t.Errorf("asked for events since (-want +got):\n%s", diff)
		}
		if got := strings.Count(out.String(), "agent_started"); got != 2 {
			t.Errorf("printed %d events, want 2:\n%s", got, out.String())
		}
		for _, want := range []string{"retrying", "events were lost: revisions 3 to 7 are no longer available"} {
			if strings.Count(complaints.String(), want) == 0 {
				t.Errorf("%q is not said in\n%s", want, complaints.String())
			}
		}
	})
}

func TestFollowerFailsIfTheDirectorNeverResponded(t *testing.T) {
	t.Parallel()
	for name, status := range map[string]int{"refused": http.StatusUnauthorized, "silent": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			director := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if status == 0 {
					panic(http.ErrAbortHandler)
				}
				w.WriteHeader(status)
			}))
			defer director.Close()
			c, err := client.New(client.Config{Name: "d1", Endpoint: director.URL})
			if err != nil {
				t.Fatal(err)
			}
			f := eventPrinter{director: c, out: &bytes.Buffer{}, errOut: &bytes.Buffer{}, print: printEvent}
			if err := f.run(t.Context()); err == nil {
				t.Error("no error")
			}
		})
	}
}
