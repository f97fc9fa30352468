package probe

import (
	"net"
	"net/netip"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestUDP(t *testing.T) {
	t.Parallel()
	echo := datagrams(t, func(question []byte) [][]byte { return [][]byte{question} })
	silent := datagrams(t, func([]byte) [][]byte { return nil })
	large := datagrams(t, func([]byte) [][]byte { return [][]byte{make([]byte, 60<<10)} })
	for name, tt := range map[string]struct {
		address string
		check   spec.UDPCheck
		want    string
	}{
		"answers":                      {echo, spec.UDPCheck{Send: "ping", Expect: "pin"}, "passed"},
		"answers with bytes":           {echo, spec.UDPCheck{SendHex: "00ff10", ExpectHex: "FF10"}, "passed"},
		"answers, which is not needed": {echo, spec.UDPCheck{Send: "ping"}, "passed"},
		"answers something else":       {echo, spec.UDPCheck{Send: "ping\xff\n", Expect: "pong"}, `the response does not contain the expected "pong": (hidden)`},
		"answers other bytes":          {echo, spec.UDPCheck{SendHex: "6869", ExpectHex: "0a"}, "the response does not contain the expected bytes 0a: hi"},
		"is silent":                    {silent, spec.UDPCheck{}, "passed"},
		"is silent, and should not be": {silent, spec.UDPCheck{Expect: "pong"}, "no response within 100ms"},
		"is not there":                 {closedUDPPort(t), spec.UDPCheck{}, "connection refused"},
		"is not there to answer":       {closedUDPPort(t), spec.UDPCheck{Expect: "pong"}, "connection refused"},
		"answers at length":            {large, spec.UDPCheck{Expect: "pong"}, `the response does not contain the expected "pong":`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			timeout := longTimeout
			switch {
			case tt.address == silent && tt.want == "passed":
				timeout = 20 * shortTimeout // the check passes at 90% of the timeout, so a busy host needs a margin
			case tt.address == silent:
				timeout = shortTimeout
			}
			got := probeServer(t, timeout, ServerCheck{Server: key(tt.address), UDP: &tt.check})
			if tt.address == large {
				got = got[:min(len(got), len(tt.want))]
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}

func TestUDPUsesTheAddressAndPortOfTheCheck(t *testing.T) {
	t.Parallel()
	remote := netip.MustParseAddrPort(datagrams(t, func([]byte) [][]byte { return [][]byte{[]byte("hello")} }))
	port := int(remote.Port())
	check := spec.UDPCheck{Address: remote.Addr(), Port: &port, Expect: "hello"}
	if reason := probeServer(
		t,
		longTimeout,
		ServerCheck{Server: key("[2001:db8::1]:0"), UDP: &check},
	); reason != "passed" {
		t.Error(reason)
	}
}

func TestSilenceFailsOnlyAfterTwoLateErrorsInARow(t *testing.T) {
	t.Parallel()
	up, down := datagrams(t, func([]byte) [][]byte { return nil }), closedUDPPort(t)

	// On loopback, the error is pending as soon as the write returns.
	send := func(address string) net.Conn {
		conn, err := net.Dial("udp", address)
		if err == nil {
			_, err = conn.Write([]byte("probe"))
		}
		if err != nil {
			t.Fatal(err)
		}
		return conn
	}

	for name, tt := range map[string]struct {
		watched []string
		fails   bool
	}{
		"one":            {[]string{down}, false},
		"two":            {[]string{down, down}, true},
		"two apart":      {[]string{down, up, down}, false},
		"two, then none": {[]string{down, down, up}, false},
	} {
		var late LateErrors
		for _, address := range tt.watched {
			late.collect(send(address))
		}

		late.watching = true // so that no socket outlasts the test
		if err := late.judgeSilence(send(up)); (err != nil) != tt.fails {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPortsThatRefusedTakeTurnsAndStayFailedMeanwhile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var retries Retries
		var ports [4]LateErrors
		var elsewhere LateErrors
		for i := range ports {
			ports[i].noteResult(syscall.ECONNREFUSED)
		}
		elsewhere.noteResult(syscall.ECONNREFUSED)

		const rounds = 30
		var sent [len(ports)]int
		for range rounds {
			for i := range ports {
				if !ports[i].awaitsTurn(&retries, netip.MustParseAddr("192.0.2.21")) {
					sent[i]++
				} else if ports[i].standing() == nil {
					t.Fatalf("port %d passes without a datagram", i)
				}
			}
			if elsewhere.awaitsTurn(&retries, netip.MustParseAddr("192.0.2.22")) {
				t.Fatal("another host has to wait")
			}
			time.Sleep(2 * time.Second)
		}

		if total := sent[0] + sent[1] + sent[2] + sent[3]; total > rounds*2*2/3+1 || slices.Min(sent[:]) < rounds/5 {
			t.Errorf("the ports send %v datagrams in a minute", sent)
		}
	})
}
