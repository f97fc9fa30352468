package examples

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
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
	startAPIServer(t, s.D1)
}

// redisOnDirectors makes d2 the primary, although d1 has the higher priority.
func redisOnDirectors(t *testing.T, s *deployment) {
	for _, d := range s.Directors {
		d.Host.StartRedis(t)
		run(t, d.Host, "redis-cli", "config", "set", "repl-diskless-sync-delay", "0")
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
	checkSupersededPrimaryLosesVIP(t, s)

	run(t, s.D2.Host, "redis-cli", "replicaof", "192.0.2.11", "6379")
	run(t, s.D1.Host, "redis-cli", "replicaof", "no", "one")
	wantActive(t, s.D1, s.D2, vip)
	lab.Eventually(t, "the new primary accepts a write", writes)

	checkFullPrimaryKeepsVIP(t, s)
}

// checkSupersededPrimaryLosesVIP promotes the replica on d1 without demoting the primary on d2, and then undoes that.
func checkSupersededPrimaryLosesVIP(t *testing.T, s *deployment) {
	lab.Poll(t, 250*time.Millisecond, "d1 sees a connected replica", func() bool { return checkOnD1(t, s).Lineage.Last.Connected })
	run(t, s.D1.Host, "redis-cli", "replicaof", "no", "one")
	wantActive(t, s.D1, s.D2, vip)

	run(t, s.D1.Host, "redis-cli", "replicaof", "192.0.2.12", "6379")
	wantActive(t, s.D2, s.D1, vip)
}

// checkOnD1 returns the status of the only check script.
func checkOnD1(t *testing.T, s *deployment) (only spec.CheckScriptStatus) {
	for _, only = range statusOf(t, s.D1).CheckScripts {
		break
	}
	return only
}

// checkFullPrimaryKeepsVIP fills the primary on d1, which keeps the VIP until the replica on d2 is promoted.
func checkFullPrimaryKeepsVIP(t *testing.T, s *deployment) {
	send := openRedis(t, s.Client, vip)
	sendLocally := openRedis(t, s.D1.Host, "127.0.0.1") // for the repair, when there is no free slot
	sendLocally("PING", "+PONG")

	send("CONFIG SET maxclients 1", "+OK")
	const fall = 3
	decided := checkOnD1(t, s).Runs + fall + 1 // a round may have logged in already
	lab.Poll(t, 500*time.Millisecond, "enough rounds for a failure", func() bool { return checkOnD1(t, s).Runs >= decided })
	if check := checkOnD1(t, s); !check.Passing || !check.Inconclusive || !check.Check.Full {
		t.Fatalf("the check of a full primary: %+v", check)
	}
	send("SET key value", "+OK")

	run(t, s.D2.Host, "redis-cli", "replicaof", "no", "one")
	wantActive(t, s.D2, s.D1, vip)

	sendLocally("CONFIG SET maxclients 100", "+OK")
	run(t, s.D1.Host, "redis-cli", "replicaof", "192.0.2.12", "6379")
}

// openRedis opens a session, and returns a function that sends a command and checks the reply.
func openRedis(t *testing.T, h *lab.Host, address string) (send func(command, want string)) {
	t.Helper()
	session, err := h.DialContext(t.Context(), "tcp", address+":6379")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = session.Close() })

	replies := bufio.NewReader(session)
	return func(command, want string) {
		t.Helper()
		_ = session.SetDeadline(time.Now().Add(30 * time.Second))
		fmt.Fprintf(session, "%s\r\n", command)
		if reply, err := replies.ReadString('\n'); strings.TrimSpace(reply) != want {
			t.Fatalf("%s: %q, %v", command, reply, err)
		}
	}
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
	run(t, s.D1.Host, "ip", "link", "set", "eth1", "up")
}
