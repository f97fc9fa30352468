package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The page does not change the responses to API clients.
func TestBrowsersGetThePageAndOthersTheAPI(t *testing.T) {
	t.Parallel()
	api := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusTeapot) })
	const browser = "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8"
	for _, tt := range []struct {
		method, path, accept string
		want                 int
		media                string
	}{
		{"GET", "/", browser, 200, "text/html; charset=utf-8"},
		{"GET", "/", "*/*", 418, ""},
		{"GET", "/", "application/json", 418, ""},
		{"POST", "/", browser, 418, ""},
		{"GET", "/v1/status", browser, 418, ""},
		{"GET", "/page/main.js", "*/*", 200, "text/javascript; charset=utf-8"},
		{"GET", "/page/style.css", "text/css", 200, "text/css; charset=utf-8"},
		{"GET", "/page/", browser, 418, ""},
		{"GET", "/page/live", "*/*", 418, ""},
		{"GET", "/page/../web.go", "*/*", 418, ""},
	} {
		r, w := httptest.NewRequest(tt.method, tt.path, nil), httptest.NewRecorder()
		r.Header.Set("Accept", tt.accept)
		Files(api).ServeHTTP(w, r)
		if w.Code != tt.want || w.Header().Get("Content-Type") != tt.media {
			t.Errorf("%s %s for %s: %d, %s", tt.method, tt.path, tt.accept, w.Code, w.Header().Get("Content-Type"))
		}
		if safe := w.Header().Get("Content-Security-Policy"); w.Code == 200 && (!strings.HasPrefix(safe, "default-src 'none'; ") ||
			strings.Contains(safe, "unsafe") || w.Header().Get("X-Content-Type-Options") != "nosniff") {
			t.Errorf("%s has the policy %q", tt.path, safe)
		}
	}
}

// two returns a pair of directors with a service. active is the one that has its address.
func two(active string, change func(map[string]spec.RealServerStatus)) spec.Cluster {
	var c spec.Cluster
	for _, name := range []string{"d1", "d2"} {
		state, connections := spec.InstanceBackup, uint64(5) // which it knows of by connection sync
		if name == active {
			state, connections = spec.InstanceActive, 7
		}
		servers := map[string]spec.RealServerStatus{
			"192.0.2.21:80": {RealServerState: spec.RealServerState{Healthy: true, Weight: 1}, ActiveConnections: connections},
			"192.0.2.22:80": {RealServerState: spec.RealServerState{Healthy: true, Weight: 1}, ActiveConnections: connections},
		}
		if change != nil {
			change(servers)
		}
		c.Directors = append(c.Directors, spec.ClusterDirector{Name: name, Status: &spec.Status{
			Name: name, Version: "1", IPVS: spec.IPVSStatus{Available: true},
			VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {VRRPInstanceState: spec.VRRPInstanceState{State: state, EffectivePriority: 100}}},
			VirtualServers: map[string]spec.VirtualServerStatus{"web": {
				VirtualServerState: spec.VirtualServerState{State: spec.ServiceUp, LiveWeight: 2}, RealServers: servers,
			}},
		}})
	}
	return c
}

func TestPageReceivesOnlyChanges(t *testing.T) {
	t.Parallel()
	memo, now := newHistory(), time.Now()
	first := draw(two("d1", nil), memo, now)
	if text := first.since(nil); !strings.Contains(text, `"text":"all is well"`) || strings.Count(text, `"state":"healthy"`) != 2 {
		t.Errorf("at first it is sent %s", text)
	}
	if text := draw(two("d1", nil), memo, now).since(first); text != "" {
		t.Errorf("nothing has changed, and it is sent %s", text)
	}
	busy := draw(two("d1", func(servers map[string]spec.RealServerStatus) {
		s := servers["192.0.2.22:80"]
		s.ActiveConnections = 9
		servers["192.0.2.22:80"] = s
	}), memo, now)
	if text := busy.since(first); strings.Contains(text, "rows") || strings.Contains(text, "parts") || !strings.Contains(text, "[9,0,0,0,0]") {
		t.Errorf("connections have changed, and it is sent %s", text)
	}
	gone := draw(two("d1", func(servers map[string]spec.RealServerStatus) { delete(servers, "192.0.2.21:80") }), memo, now)
	if text := gone.since(busy); !strings.Contains(text, `"gone":[`) || strings.Contains(text, "192.0.2.22") {
		t.Errorf("a server was removed, and it is sent %s", text)
	}
}

func TestPageExplainsWhyADirectorIsActive(t *testing.T) {
	t.Parallel()
	set := func(c spec.Cluster, director int, change func(*spec.VRRPInstanceStatus)) spec.Cluster {
		v := c.Directors[director].Status.VRRPInstances["web"]
		change(&v)
		c.Directors[director].Status.VRRPInstances["web"] = v
		return c
	}
	dead := two("d1", nil)
	dead.Directors[1].Status = nil
	for want, c := range map[string]spec.Cluster{
		"it was active first":                               two("d1", nil),
		"its priority, 150, is the highest":                 set(two("d1", nil), 0, func(v *spec.VRRPInstanceStatus) { v.EffectivePriority = 150 }),
		"it was already active, and d2 does not preempt it": set(two("d1", nil), 1, func(v *spec.VRRPInstanceStatus) { v.EffectivePriority = 150 }),
		"d1 was failed over manually":                       set(two("d2", nil), 0, func(v *spec.VRRPInstanceStatus) { v.Failover = true }),
		"d1 is in the fault state":                          set(two("d2", nil), 0, func(v *spec.VRRPInstanceStatus) { v.State = spec.InstanceFault }),
		"d2 cannot be reached":                              dead,
		"no reachable director is active":                   two("none", nil),
		"split brain":                                       set(two("d1", nil), 1, func(v *spec.VRRPInstanceStatus) { v.State = spec.InstanceActive }),
	} {
		if diff := cmp.Diff(want, addresses(c, overview.HasNextStep(c, overview.ProblemsOf(c)))[0].Why); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

// Each director announces an anycast address, or not, by itself.
func TestAnycastAddressesAreShownOnEachDirector(t *testing.T) {
	t.Parallel()
	since := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	c := two("d1", nil)
	for i, v := range []spec.AnycastAddressState{
		{State: spec.AnycastAdvertised}, {State: spec.AnycastLastResort, Reason: "shop is down"},
		{State: spec.AnycastNoPeer, Reason: "no answer"}, {State: spec.AnycastWithdrawn, Reason: "it is left to others", Failover: true},
		{State: spec.AnycastWithdrawn, Reason: "shop is down"},
	} {
		v.Since, v.Addresses = since, []netip.Addr{netip.MustParseAddr("203.0.113.100")}
		status := &spec.Status{IPVS: spec.IPVSStatus{Available: true}, AnycastStatus: spec.AnycastStatus{
			AnycastAddresses: map[string]spec.AnycastAddressState{"shop": v},
		}}
		if v.State == spec.AnycastNoPeer {
			status.BGPPeers = map[string]spec.BGPPeerState{"router": {State: spec.PeerDown, Reason: "no answer"}, "other": {State: spec.PeerEstablished}}
		}
		c.Directors = append(c.Directors, spec.ClusterDirector{Name: fmt.Sprintf("a%d", i+1), Status: status})
	}
	c.Directors = append(c.Directors, spec.ClusterDirector{Name: "dead", Error: "no answer"})
	want := []address{
		{Name: "shop", Addresses: []string{"203.0.113.100"}, Holder: "a1", Sign: signOK, Why: "advertised"},
		{Holder: "a2", Sign: signWarn, Why: "last resort: shop is down"},
		{Holder: "a3", Sign: signBad, Why: "no peer: no answer"},
		{Holder: "a4", Sign: signLeave, Why: "withdrawn: it is left to others"},
		{Holder: "a5", Sign: signBad, Why: "withdrawn: shop is down"},
	}
	for i := range want {
		want[i].Since = since
	}
	if diff := cmp.Diff(want, addresses(c, overview.HasNextStep(c, overview.ProblemsOf(c)))[1:], cmpopts.EquateEmpty()); diff != "" { // the first one is a VRRP instance's
		t.Errorf("addresses (-want +got):\n%s", diff)
	}
	wantProblems := []problem{
		{signWarn, "dead", "It cannot be reached. No answer.", ""},
		{signWarn, "a3", "Anycast address shop: no peer: no answer.", ""},
		{signWarn, "a3", "BGP peer router is down: no answer.", ""},
		{signWarn, "a5", "Anycast address shop: withdrawn: shop is down.", ""},
		{signWarn, "a2", "Anycast address shop: last resort: shop is down.", ""},
	}
	if diff := cmp.Diff(wantProblems, problems(overview.ProblemsOf(c))); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
}

func TestSimultaneousEventsAreGrouped(t *testing.T) {
	t.Parallel()
	now := time.Now()
	died := func(server string, after time.Duration) spec.Event {
		return spec.Event{Type: spec.EventStateChanged, Kind: spec.KindRealServer, Name: "web", Server: server, Time: now.Add(after),
			State: &spec.StateChange{From: spec.ServerHealthy, To: spec.ServerUnhealthy}}
	}
	c := spec.Cluster{Directors: []spec.ClusterDirector{
		{Name: "d1", Events: []spec.Event{died("a", 0), died("b", time.Second), died("a", time.Minute)}},
		{Name: "d2", Events: []spec.Event{died("a", time.Second/2)}},
	}}
	var got []string
	for _, h := range events(c) {
		got = append(got, strings.TrimSpace(h.Where+" "+strings.Repeat("+", h.More)))
	}
	if diff := cmp.Diff([]string{"d1", "d1, d2 +"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// quiet is a cluster in which nothing happens.
type quiet struct {
	cluster spec.Cluster
	changed chan struct{}
}

func (quiet) Follow() func() { return func() {} }

func (q quiet) Picture() (spec.Cluster, <-chan struct{}) { return q.cluster, q.changed }

// stream mimics HTTP/2, where an expired deadline resets even an idle stream.
type stream struct {
	*httptest.ResponseRecorder
	deadline time.Time
	reset    bool
}

func (s *stream) SetWriteDeadline(at time.Time) error {
	s.reset = s.reset || !s.deadline.IsZero() && time.Now().After(s.deadline)
	s.deadline = at
	return nil
}

func (s *stream) WriteString(text string) (int, error) {
	if s.reset {
		return 0, errors.New("stream reset")
	}
	return s.ResponseRecorder.WriteString(text)
}

func TestQuietPageStaysOpen(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, leave := context.WithTimeout(t.Context(), 4*heartbeat) // this has four heartbeats, whatever their phase
		defer leave()
		w := &stream{ResponseRecorder: httptest.NewRecorder()}
		live := NewLive(quiet{two("d1", nil), make(chan struct{})}, context.WithCancel)
		live.Handler(nil).ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, livePath, nil))
		if got := w.Body.String(); strings.Count(got, "data: ") != 1 || len(regexp.MustCompile(`(?m)^:\d+\n\n`).FindAllString(got, -1)) != 5 {
			t.Errorf("it was sent %s", got)
		}
	})
}

func TestStreamIsCompressedOnlyIfThePageAcceptsGzip(t *testing.T) {
	t.Parallel()
	for accepted, want := range map[string]string{"gzip, br": "gzip", "gzip;q=0, br": ""} {
		synctest.Test(t, func(t *testing.T) {
			ctx, leave := context.WithTimeout(t.Context(), heartbeat)
			defer leave()
			r := httptest.NewRequestWithContext(ctx, http.MethodGet, livePath, nil)
			r.Header.Set("Accept-Encoding", accepted)

			w := httptest.NewRecorder()
			live := NewLive(quiet{two("d1", nil), make(chan struct{})}, context.WithCancel)
			live.Handler(nil).ServeHTTP(w, r)

			if got := w.Header().Get("Content-Encoding"); got != want {
				t.Errorf("Accept-Encoding %q: Content-Encoding is %q, want %q", accepted, got, want)
			}
		})
	}
}

func TestPageOmitsBookkeepingAndKeepsDifferentChangesApart(t *testing.T) {
	t.Parallel()
	change := func(kind spec.Kind, edit *spec.EditSummary) spec.Event {
		return spec.Event{Type: spec.EventSpecChanged, Kind: kind, Name: "web", Edit: edit, By: &spec.Author{Caller: "ci"}}
	}
	all := []spec.Event{
		change(spec.KindCreation, nil),
		change(spec.KindVRRPInstance, &spec.EditSummary{Action: "created"}),
		change(spec.KindVRRPInstance, &spec.EditSummary{Action: "deleted"}),
	}
	got := events(spec.Cluster{Directors: []spec.ClusterDirector{{Name: "d1", Events: all}, {Name: "d2", Events: all}}})
	want := []eventRow{{Where: "d1, d2", Text: "VRRP instance web: created by ci"}, {Where: "d1, d2", Text: "VRRP instance web: deleted by ci"}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("events (-want +got):\n%s", diff)
	}
}

func TestFailoverIsTheNewsAndItsSuccessorIsHealthy(t *testing.T) {
	t.Parallel()
	c := two("d2", nil)
	failed, successor := c.Directors[0].Status.VRRPInstances["web"], c.Directors[1].Status.VRRPInstances["web"]
	failed.EffectivePriority, successor.EffectivePriority = 90, 100
	failed.Trackers = []spec.TrackerStatus{{Kind: "check_script", Name: "proxy", Result: spec.TrackerFailing}}
	c.Directors[0].Status.VRRPInstances["web"], c.Directors[1].Status.VRRPInstances["web"] = failed, successor
	c.Serving = &spec.Serving{VRRPInstances: map[string]spec.ServiceVerdict{"web": {
		Served: spec.Answer{Verdict: spec.VerdictYes}, Problems: []spec.WarningCode{spec.WarningNotRedundant},
	}}}

	const want = "ok d2: d1 failed (check script proxy is failing)"
	if a := addresses(c, true)[0]; a.Sign+" "+a.Holder+": "+a.Why != want {
		t.Errorf("%s %s: %s, want %s", a.Sign, a.Holder, a.Why, want)
	}
}
