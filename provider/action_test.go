package provider

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// invoke runs an action. It returns its progress messages and its error.
func (r rpc) invoke(name string, config map[string]any) (progress []string, failure string) {
	r.t.Helper()
	server, ok := r.server.(tfprotov6.ActionServer)
	if !ok {
		r.t.Fatal("the provider knows no actions")
	}
	stream, err := server.InvokeAction(r.t.Context(), &tfprotov6.InvokeActionRequest{
		ActionType: name, Config: r.value(r.schema.ActionSchemas[name].Schema.ValueType(), config),
	})
	if err != nil {
		r.t.Fatal(err)
	}
	for event := range stream.Events {
		switch event := event.Type.(type) {
		case tfprotov6.ProgressInvokeActionEventType:
			progress = append(progress, event.Message)
		case tfprotov6.CompletedInvokeActionEventType:
			for _, d := range event.Diagnostics {
				failure += d.Summary + ": " + d.Detail
			}
		}
	}
	return progress, failure
}

// validateAction returns what is wrong with the configuration of an action.
func (r rpc) validateAction(name string, config map[string]any) (wrong string) {
	r.t.Helper()
	server, ok := r.server.(tfprotov6.ActionServer)
	if !ok {
		r.t.Fatal("the provider knows no actions")
	}
	response, err := server.ValidateActionConfig(r.t.Context(), &tfprotov6.ValidateActionConfigRequest{
		ActionType: name, Config: r.value(r.schema.ActionSchemas[name].Schema.ValueType(), config),
	})
	if err != nil {
		r.t.Fatal(err)
	}
	for _, d := range response.Diagnostics {
		wrong += d.Summary + ": " + d.Detail
	}
	return wrong
}

func TestFailoverActionCallsTheActiveDirector(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	for _, d := range directors {
		d.change(spec.KindVRRPInstance, "web", objectCases()["vrrp instance"].updated)
	}
	makeActive(directors, "d2")
	r := newRPC(t, directors)
	const path = " /v1/vrrp-instances/web/failover"
	progress, failure := r.invoke("lvs_failover", map[string]any{"vrrp_instance": "web"})
	if failure != "" || len(progress) != 1 || !strings.HasPrefix(progress[0], "d2 handed web over") {
		t.Errorf("said %q, failed with %q", progress, failure)
	}
	if diff := cmp.Diff([]string{"d2 POST" + path}, directors["d1"].log.takeWrites()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}

	// The director still reports that it is active, as if the VIPs had returned during the drain.
	_, failure = r.invoke("lvs_failover", map[string]any{"vrrp_instance": "web", "wait_for_drain": true})
	if !strings.Contains(failure, "active on this director again") {
		t.Errorf("the wait for the drain failed with %q", failure)
	}
	directors["d1"].log.takeWrites()

	directors["d2"].setFailedOver("web")
	if progress, failure = r.invoke("lvs_failover",
		map[string]any{"vrrp_instance": "web", "undo": true}); failure != "" || len(progress) != 1 {
		t.Errorf("said %q, failed with %q", progress, failure)
	}
	if diff := cmp.Diff([]string{"d2 DELETE" + path}, directors["d1"].log.takeWrites()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}

	for name, want := range map[string]string{"web": "no reachable director is active", "mail": "no reachable " +
		"director has a VRRP instance"} {
		if _, failure := r.invoke("lvs_failover", map[string]any{"vrrp_instance": name}); !strings.Contains(failure,
			want) {
			t.Errorf("%s failed with %q, want %q in it", name, failure, want)
		}
	}
	directors["d1"].setState("web", spec.InstanceActive)
	directors["d2"].setState("web", spec.InstanceActive)
	if _, failure := r.invoke("lvs_failover", map[string]any{"vrrp_instance": "web"}); !strings.Contains(failure,
		"d1 and d2 are active") {
		t.Errorf("two active ones failed with %q", failure)
	}
}

func TestFailoverActionHasNamedDirectorsLeaveAnAnycastAddress(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2", "d3")
	for _, d := range directors {
		d.change(spec.KindAnycastAddress, "web", objectCases()["anycast address"].updated)
	}
	r := newRPC(t, directors)
	const path = " /v1/anycast-addresses/web/failover"
	leave := map[string]any{"anycast_address": "web", "directors": []any{"d3", "d1"}}
	progress, failure := r.invoke("lvs_failover", leave)
	if diff := cmp.Diff([]string{"d1 failed web over to the other directors", "d3 failed web over to the other directors"}, progress); diff != "" ||
		failure != "" {
		t.Errorf("failed with %q, said (-want +got):\n%s", failure, diff)
	}
	if diff := cmp.Diff([]string{"d1 POST" + path, "d3 POST" + path}, directors["d1"].log.takeWrites()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	leave["undo"], leave["directors"] = true, []any{"d3"}
	if progress, failure = r.invoke("lvs_failover", leave); failure != "" || len(progress) != 1 {
		t.Errorf("said %q, failed with %q", progress, failure)
	}
	if diff := cmp.Diff([]string{"d3 DELETE" + path}, directors["d1"].log.takeWrites()); diff != "" {
		t.Errorf("requests (-want +got):\n%s", diff)
	}
	for want, config := range map[string]map[string]any{
		`"d9" is not a director of the provider`: {"anycast_address": "web", "directors": []any{"d9", "d1"}},
		`does not exist`:                         {"anycast_address": "mail", "directors": []any{"d1"}},
	} {
		if progress, failure := r.invoke("lvs_failover", config); !strings.Contains(failure, want) || progress != nil {
			t.Errorf("said %q, failed with %q, want %q in it", progress, failure, want)
		}
	}
}

func TestFailoverActionIsAboutOneObject(t *testing.T) {
	t.Parallel()
	r := newRPC(t, newDirectors(t, "d1"))
	for name, tt := range map[string]struct {
		config map[string]any
		want   string // "" is that it is valid
	}{
		"instance":            {map[string]any{"vrrp_instance": "web"}, ""},
		"address":             {map[string]any{"anycast_address": "web", "directors": []any{"d1"}}, ""},
		"neither":             {map[string]any{"undo": true}, "[vrrp_instance,anycast_address]"},
		"both":                {map[string]any{"vrrp_instance": "web", "anycast_address": "web", "directors": []any{"d1"}}, "[vrrp_instance,anycast_address]"},
		"address of nobody":   {map[string]any{"anycast_address": "web"}, "[anycast_address,directors]"},
		"no directors at all": {map[string]any{"anycast_address": "web", "directors": []any{}}, "at least 1"},
		"instance of some":    {map[string]any{"vrrp_instance": "web", "directors": []any{"d1"}}, "[anycast_address,directors]"},
	} {
		if got := r.validateAction("lvs_failover", tt.config); (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: it says %q, want %q in it", name, got, tt.want)
		}
	}
}

func TestDrainActionGoesToAllOrNamedDirectors(t *testing.T) {
	t.Parallel()
	service := spec.DefaultVirtualServer()
	service.Address, service.Port, service.ForwardingMethod = addressOf("192.0.2.100"), 80, spec.NAT
	directors := newDirectors(t, "d1", "d2")
	for _, d := range directors {
		d.change(spec.KindVirtualServer, "web", service)
		d.change(spec.KindRealServer, "web/192.0.2.21:80", spec.DefaultRealServer())
	}
	r := newRPC(t, directors)
	server := map[string]any{"virtual_server": "web", "address": "192.0.2.21", "port": 80}
	if progress, failure := r.invoke("lvs_drain", server); failure != "" || len(progress) != 2 {
		t.Errorf("said %q, failed with %q", progress, failure)
	}
	for name, d := range directors {
		if got := d.takeRequests("POST"); len(got) != 1 ||
			got[0] != "POST /v1/virtual-servers/web/real-servers/192.0.2.21:80/drain?cluster=true" {
			t.Errorf("%s was asked %q", name, got)
		}
	}
	server["directors"], server["undo"] = []any{"d2"}, true
	if progress, failure := r.invoke("lvs_drain", server); failure != "" || len(progress) != 1 {
		t.Errorf("said %q, failed with %q", progress, failure)
	}
	if got := directors["d1"].takeRequests("DELETE"); len(got) != 0 {
		t.Errorf("d1 was asked %q", got)
	}
	server["directors"], server["undo"] = []any{"d9"}, nil
	if _, failure := r.invoke("lvs_drain", server); !strings.Contains(failure,
		`"d9" is not a director of the provider`) {
		t.Errorf("failed with %q", failure)
	}
	server["directors"], server["port"] = nil, 81
	if _, failure := r.invoke("lvs_drain", server); !strings.Contains(failure, "does not exist") {
		t.Errorf("failed with %q", failure)
	}
}

func TestDrainActionWaitsUntilConnectionsHaveClosed(t *testing.T) {
	t.Parallel()
	directors := servingDirectors(t, map[string]uint64{"192.0.2.21:80": 3, "192.0.2.22:80": 0})
	r := newRPC(t, directors)
	server := map[string]any{"virtual_server": "web", "address": "192.0.2.21", "port": 80, "wait": "1s"}
	if progress, output := r.invoke("lvs_drain", server); !strings.Contains(output,
		"Connections Still Open: web/192.0.2.21:80 still has 3 connections (timed out after 1s of waiting for the "+
			"connections of web/192.0.2.21:80 to close on d1, d2)") {
		t.Errorf("with connections that stay it said %q and %q", progress, output)
	}
	server["wait"] = "1m"
	asked := 0
	directors["d2"].setFault(func(_ http.ResponseWriter, req *http.Request) bool {
		if asked++; req.Method == http.MethodGet && asked > 2 { // the drain, and one poll of the remaining connections
			for _, d := range directors {
				d.setConnections(map[string]uint64{"192.0.2.21:80": 0})
			}
		}
		return false
	})
	if progress, output := r.invoke("lvs_drain", server); output != "" || progress[len(progress)-1] !=
		"web/192.0.2.21:80 has no connections left" {
		t.Errorf("with connections that end it said %q and %q", progress, output)
	}
}

func TestDrainActionOutlastsAFailedPoll(t *testing.T) {
	t.Parallel()
	directors := servingDirectors(t, map[string]uint64{"192.0.2.21:80": 0, "192.0.2.22:80": 0})
	var drained atomic.Bool
	var polls atomic.Int32
	directors["d2"].setFault(func(w http.ResponseWriter, req *http.Request) bool {
		if req.Method != http.MethodGet {
			drained.Store(true)
		}
		if req.Method != http.MethodGet || !drained.Load() {
			return false
		}

		if polls.Add(1) == 1 {
			w.WriteHeader(http.StatusTeapot) // the client would retry a server error
			return true
		}
		return false
	})

	server := map[string]any{"virtual_server": "web", "address": "192.0.2.21", "port": 80, "wait": "20s"}
	if progress, output := newRPC(t, directors).invoke("lvs_drain", server); output != "" || polls.Load() < 2 {
		t.Errorf("after %d polls it said %q and %q", polls.Load(), progress, output)
	}
}

func TestDrainActionFailsWhilePersistentClientsArrive(t *testing.T) {
	t.Parallel()
	directors := servingDirectors(t, map[string]uint64{"192.0.2.21:80": 0})
	directors["d2"].reportServers(func(_ string, v *spec.RealServerStatus) { v.ReturningClients = 2 })

	server := map[string]any{"virtual_server": "web", "address": "192.0.2.21", "port": 80, "wait": "300ms"}
	if progress, output := newRPC(t, directors).invoke("lvs_drain", server); !strings.Contains(output, "still arrive from 2 persistent clients") {
		t.Errorf("it said %q and %q", progress, output)
	}
}

// servingDirectors have a service with these servers and their connections.
func servingDirectors(t *testing.T, connections map[string]uint64) map[string]*testDirector {
	t.Helper()
	directors := newDirectors(t, "d1", "d2")
	for _, d := range directors {
		d.change(spec.KindVirtualServer, "web", objectCases()["virtual server"].updated)
		for address := range connections {
			d.change(spec.KindRealServer, "web/"+address, spec.DefaultRealServer())
		}
		d.setConnections(connections)
	}
	return directors
}

// Terraform drains all servers of a for_each at the same time.
func TestConcurrentDrainActionsLeaveEnoughServers(t *testing.T) {
	t.Parallel()
	connections := map[string]uint64{}
	for n := range 5 {
		connections[fmt.Sprintf("192.0.2.2%d:80", n)] = 0
	}
	directors := servingDirectors(t, connections)
	r := newRPC(t, directors)
	var all sync.WaitGroup
	var rejected atomic.Int64
	for n := range 5 {
		all.Go(func() {
			_, output := r.invoke("lvs_drain", map[string]any{"virtual_server": "web", "address": fmt.Sprintf("192.0.2.2%d", n),
				"port": 80, "min_remaining": 3, "wait": "1m"})
			if strings.Contains(output, "only 2 other servers would accept connections on d1, and min_remaining is 3") { // not a current message in one literal
				rejected.Add(1)
			}
		})
	}
	all.Wait()
	for name, d := range directors {
		if n := d.store.Desired().Drains.Count(); n != 2 || rejected.Load() != 3 {
			t.Errorf("on %s %d servers drain, and %d were refused", name, n, rejected.Load())
		}
	}
}

func TestPortOutOfRangeIsNotTruncated(t *testing.T) {
	t.Parallel()
	directors := servingDirectors(t, map[string]uint64{"192.0.2.21:80": 0})
	r := newRPC(t, directors)
	for _, port := range []int{80 + 1<<16, 80 - 1<<16} {
		server := map[string]any{"virtual_server": "web", "address": "192.0.2.21", "port": port}
		if _, failure := r.invoke("lvs_drain", server); !strings.Contains(failure, "out of range") {
			t.Errorf("drain of port %d: got %q, want a range error", port, failure)
		}
		imported, err := r.server.ImportResourceState(t.Context(), &tfprotov6.ImportResourceStateRequest{TypeName: "lvs_real_server",
			Identity: &tfprotov6.ResourceIdentityData{IdentityData: r.value(r.identityType("lvs_real_server"), server)}})
		if err != nil || len(imported.Diagnostics) != 1 || !strings.Contains(imported.Diagnostics[0].Detail, "out of range") {
			t.Errorf("import of port %d: got %v, %v, want a range error", port, imported, err)
		}
	}
	wantActionRequests(t, directors)
}

func TestUndoWaitsForANewPassingCheck(t *testing.T) {
	t.Parallel()
	const address = "192.0.2.21:80"
	directors := servingDirectors(t, map[string]uint64{address: 0})
	d, r := directors["d1"], newRPC(t, directors)
	pass := func(http.ResponseWriter, *http.Request) bool {
		check := &spec.CheckFacts{Passed: true, At: time.Now()}
		d.reportServers(func(_ string, v *spec.RealServerStatus) { v.Check = check })
		return false
	}
	undo := map[string]any{"virtual_server": "web", "address": "192.0.2.21", "port": 80, "undo": true, "wait": "300ms"}
	pass(nil, nil)
	const timedOut = "timed out after 300ms of waiting for real server web/192.0.2.21:80 to pass its health check on d1"
	if _, failure := r.invoke("lvs_drain", undo); !strings.Contains(failure, timedOut) || len(d.takeRequests("DELETE")) != 1 {
		t.Errorf("with an old result: got %q, want a timeout and the end of the drain", failure)
	}
	d.setFault(pass)
	undo["wait"] = "1m"
	if _, failure := r.invoke("lvs_drain", undo); failure != "" {
		t.Errorf("with a new result: %s", failure)
	}
}
