package examples

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
)

// startAPIServer responds to /readyz over TLS, with an untrusted certificate.
func startAPIServer(t *testing.T, d *director.Director) (stop func()) {
	t.Helper()
	listener, err := d.Host.Listen(t.Context(), "tcp", ":6443")
	if err != nil {
		t.Fatal(err)
	}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /readyz", func(http.ResponseWriter, *http.Request) {})
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: routes}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Close
}

// checkVIPFollowsAPIServer starts without an API server, as kubeadm init does.
func checkVIPFollowsAPIServer(t *testing.T, s *deployment) {
	wantActive(t, s.D1, s.D2, vip)
	startAPIServer(t, s.D2)
	wantActive(t, s.D2, s.D1, vip)
	stop := startAPIServer(t, s.D1)
	wantActive(t, s.D1, s.D2, vip)
	s.wantHealthy(t)
	stop()
	wantActive(t, s.D2, s.D1, vip)
}

// redisOnDirectors makes d2 the primary, although d1 has the higher priority.
func redisOnDirectors(t *testing.T, s *deployment) {
	for _, d := range s.Directors {
		d.Host.StartRedis(t)
	}
	run(t, s.D1.Host, "redis-cli", "replicaof", "192.0.2.12", "6379")
}

func checkVIPFollowsPrimary(t *testing.T, s *deployment) {
	writes := func() bool {
		reply, _ := s.Client.Output(t.Context(), "redis-cli", "-h", vip, "set", "key", "value")
		return strings.TrimSpace(reply) == "OK"
	}
	wantActive(t, s.D2, s.D1, vip)
	lab.Eventually(t, "the primary accepts a write", writes)
	run(t, s.D2.Host, "redis-cli", "replicaof", "192.0.2.11", "6379")
	run(t, s.D1.Host, "redis-cli", "replicaof", "no", "one")
	wantActive(t, s.D1, s.D2, vip)
	lab.Eventually(t, "the new primary accepts a write", writes)
}

func checkGateway(t *testing.T, s *deployment) {
	if err := s.Client.AddDefaultRoute(netip.MustParseAddr(vip)); err != nil {
		t.Fatal(err)
	}
	wantActive(t, s.D1, s.D2, vip, "10.0.0.1")
	s.wantResponses(t, "10.0.0.21:8080", "rs1")
	run(t, s.D1.Host, "ip", "link", "set", "eth1", "down")
	wantActive(t, s.D2, s.D1, vip, "10.0.0.1")
	s.wantResponses(t, "10.0.0.21:8080", "rs1")
}
