package wiretest

import (
	"fmt"
	"regexp"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	peerWithBFD = `{"peers":{"router":{` + workingPeer + `,"bfd":{"interval":"1s"},"graceful_restart":"30s"}}}`
	birdWithBFD = `router id 192.0.2.1; protocol device { }
		protocol bfd { interface "*" { interval 1 s; multiplier 3; }; neighbor 192.0.2.11; }
		protocol bgp { local 192.0.2.1 as 65000; neighbor 192.0.2.11 as 65001; bfd on; error wait time 1, 2; ipv4 { import all; export none; }; }`
)

// startBFDDaemon starts BIRD with only a BFD session.
func startBFDDaemon(t *testing.T, h *lab.Host, neighbor string) *lab.BIRD {
	t.Helper()
	b, err := h.StartBIRD(t.Context(), `router id 192.0.2.99; protocol device { }
		protocol bfd { interface "*" { interval 1 s; multiplier 3; }; neighbor `+neighbor+`; }`)
	must(t, err)
	return b
}

var upSince = regexp.MustCompile(` Up +(\S+)`)

// awaitBIRDSession waits until BIRD's only BFD session is up, and returns the time of day at which it came up.
func awaitBIRDSession(t *testing.T, b *lab.BIRD) time.Time {
	t.Helper()
	var match []string
	eventually(t, "BIRD's BFD session is up", func() (bool, string) {
		sessions, err := b.Run(t.Context(), "show bfd sessions")
		must(t, err)
		match = upSince.FindStringSubmatch(sessions)
		return match != nil, sessions
	})
	since, err := time.Parse(time.TimeOnly, match[1])
	must(t, err)
	return since
}

// awaitReportedBFD waits until the status reports a working session. It first outlasts the agent's BFD poll interval.
func (d *director) awaitReportedBFD() {
	d.t.Helper()
	d.awaitState("web", spec.AnycastAdvertised, "")
	time.Sleep(5 * time.Second)
	eventually(d.t, "the status reports BGP and BFD as up", func() (bool, string) {
		is := d.call("{}").Peers["router"]
		return is.State == spec.PeerEstablished && !is.BFDDown, fmt.Sprint(is)
	})
}

func TestRoutingDaemonKeepsItsBFDSession(t *testing.T) {
	t.Parallel()
	for name, neighbor := range map[string]string{"another router": "192.0.2.2", "the same router": "192.0.2.1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			h := n.Host(t, "d1", "192.0.2.11/24")
			_, err := n.Host(t, "router", "192.0.2.1/24").StartBIRD(t.Context(), birdWithBFD)
			must(t, err)
			startBFDDaemon(t, n.Host(t, "upstream", "192.0.2.2/24"), "192.0.2.11")
			own := startBFDDaemon(t, h, neighbor)
			before := awaitBIRDSession(t, own)

			d := startDirector(t, h, peerWithBFD, webAddress)
			d.awaitReportedBFD()
			d.end(syscall.SIGTERM)
			if after := awaitBIRDSession(t, own); after.Sub(before).Abs() > 200*time.Millisecond {
				t.Errorf("the daemon's session was reset after %s", after.Sub(before))
			}
		})
	}
}

func TestRoutingDaemonStartsAfterTheAgent(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r, err := n.Host(t, "router", "192.0.2.1/24").StartBIRD(t.Context(), birdWithBFD)
	must(t, err)
	h := n.Host(t, "d1", "192.0.2.11/24")
	d := startDirector(t, h, peerWithBFD, webAddress)
	awaitBIRDSession(t, r)
	if sockets, err := h.Output(t.Context(), "ss", "-Huan", "sport = :3784"); err != nil || sockets != "" {
		t.Fatalf("the BFD port is not free: %s %v", sockets, err)
	}

	startBFDDaemon(t, n.Host(t, "upstream", "192.0.2.2/24"), "192.0.2.11")
	awaitBIRDSession(t, startBFDDaemon(t, h, "192.0.2.2"))
	d.awaitReportedBFD()
}

func TestAgentTakesOverAnAbandonedBFDSession(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	r, err := n.Host(t, "router", "192.0.2.1/24").StartBIRD(t.Context(), birdWithBFD)
	must(t, err)
	h := n.Host(t, "d1", "192.0.2.11/24")
	own := startBFDDaemon(t, h, "192.0.2.1")
	awaitBIRDSession(t, own)
	d := startDirector(t, h, peerWithBFD, webAddress)
	d.awaitState("web", spec.AnycastAdvertised, "")
	_, err = own.Run(t.Context(), "disable bfd1")
	must(t, err)
	d.awaitReportedBFD()
	awaitBIRDSession(t, r)
}

// BIRD sends multihop BFD packets with the system's default TTL.
func TestMultihopBFDWithBIRD(t *testing.T) {
	t.Parallel()
	for _, prefix := range []string{"192.0.2.", "2001:db8::"} {
		t.Run(prefix, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			b, err := n.Host(t, "router", "192.0.2.1/24", "2001:db8::1/64").StartBIRD(t.Context(), `
				router id 192.0.2.1; protocol device { } protocol bfd { }
				protocol bgp { local `+prefix+`1 as 65000; neighbor `+prefix+`11 as 65000; bfd on; ipv4; ipv6; }`)
			must(t, err)
			startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"),
				`{"peers":{"router":{"address":"`+prefix+`1","remote_as":65000,"local_as":65000,"multihop":2,"bfd":{}}}}`)
			awaitBIRDSession(t, b)
		})
	}
}
