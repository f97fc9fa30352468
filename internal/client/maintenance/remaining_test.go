package maintenance

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMinRemainingCountsListedAndDiscoveredServers(t *testing.T) {
	t.Parallel()
	const leaving = "192.0.2.21:80"
	states := map[string]spec.RealServerState{
		leaving:         {Healthy: true, Weight: 1},
		"192.0.2.22:80": {Healthy: true, Weight: 1},
		"192.0.2.23:80": {Healthy: false},
		"192.0.2.24:80": {Healthy: true, Backup: true},
		"192.0.2.26:80": {Healthy: true, Paused: "connection refused"},
		"192.0.2.25:80": {Healthy: true, Drain: &spec.DrainState{Kind: spec.DrainMaintenance}},
	}

	for name, marker := range map[string]spec.Owned{
		"listed":     {},
		"discovered": {Discovery: new(spec.DefaultDiscovery())},
	} {
		desired := spec.Desired{Groups: map[string]spec.Owned{"web": marker}, RealServers: spec.Servers[spec.RealServer]{}}
		status := spec.RealServerGroupStatus{RealServers: map[string]spec.RealServerStatus{}}
		for address, state := range states {
			key := spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(address)}
			desired.RealServers.Put(key, spec.DefaultRealServer())
			status.RealServers[address] = spec.RealServerStatus{RealServerState: state}
		}

		group, _ := spec.RealServerGroupKind.Find(desired, "web")
		if got := othersInService(group, status, func(a netip.AddrPort) bool { return a.String() == leaving }); got != 1 {
			t.Errorf("%s: %d other servers are in service, want 1", name, got)
		}
	}
}

// serverOn returns real server 1 on a director that sends these responses, by the end of the path. It rejects all other requests.
func serverOn(t *testing.T, responses map[string]string) Server {
	t.Helper()
	director := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, exists := responses[path.Base(r.URL.Path)]
		w.Header().Set("Content-Type", "application/json")
		if !exists {
			w.WriteHeader(http.StatusConflict)
		}
		_, _ = io.WriteString(w, strings.Replace(body, "{", `{"etag":"\"1\"",`, 1))
	}))
	t.Cleanup(director.Close)

	c, err := client.New(client.Config{Endpoint: director.URL})
	if err != nil {
		t.Fatal(err)
	}
	return Server{Director: "d1", Client: c, Key: spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort("192.0.2.21:80")}}
}

func TestMinRemainingKeepsTheQuorum(t *testing.T) {
	t.Parallel()
	const group = `{"spec":{"servers":{"192.0.2.21:80":{},"192.0.2.22:80":{"weight":2},"192.0.2.23:80":{"backup":true},"192.0.2.24:80":{}}},
		"status":{"real_servers":{"192.0.2.21:80":{"healthy":true},"192.0.2.22:80":{"healthy":true},
		"192.0.2.23:80":{"healthy":true,"backup":true},"192.0.2.24:80":{}}}}`

	for quorum, holds := range map[string]bool{`{"weight":3}`: true, `{"weight":4}`: false, `{"weight":5}`: false,
		`{"weight":4,"hysteresis":1}`: true} {
		s := serverOn(t, map[string]string{"real-servers": group, "web": `{"spec":{"quorum":` + quorum + `},"status":{"state":"up"}}`})

		err := s.CheckRemaining(t.Context(), 1)
		if _, tooFew := errors.AsType[*TooFewError](err); tooFew == holds || holds && err != nil {
			t.Errorf("quorum %s: %v", quorum, err)
		}
		if err := s.CheckRemaining(t.Context(), 0); err != nil {
			t.Errorf("quorum %s without a minimum: %v", quorum, err)
		}

		s.Key.Address = netip.MustParseAddrPort("192.0.2.24:80")
		if err := s.CheckRemaining(t.Context(), 1); err != nil {
			t.Errorf("quorum %s, and a dead server: %v", quorum, err)
		}
	}
}
