package probe

import (
	"bufio"
	"io"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// greets sends a text and waits until the client closes the connection.
func greets(greeting string) func(net.Conn) {
	return func(c net.Conn) {
		_, _ = io.WriteString(c, greeting)
		_, _ = io.Copy(io.Discard, c)
	}
}

func TestTCPSendsAndExpects(t *testing.T) {
	t.Parallel()
	redis := serve(t, func(c net.Conn) {
		if line, _ := bufio.NewReader(c).ReadString('\n'); line == "PING\r\n" {
			_, _ = io.WriteString(c, "+PONG\r\n")
		}
	})
	pieces := serve(t, func(c net.Conn) {
		for _, piece := range []string{"+PO", "NG", "\r\n"} {
			_, _ = io.WriteString(c, piece)
			time.Sleep(time.Millisecond)
		}
		_, _ = io.Copy(io.Discard, c)
	})
	flood := func(c net.Conn) {
		for {
			if _, err := io.WriteString(c, strings.Repeat("a", 1000)); err != nil {
				return
			}
		}
	}
	for name, tt := range map[string]struct {
		address string
		timeout time.Duration
		check   spec.TCPCheck
		want    string
	}{
		"answers":               {redis, longTimeout, spec.TCPCheck{Send: "PING\r\n", Expect: "+PONG"}, "passed"},
		"answers in pieces":     {pieces, longTimeout, spec.TCPCheck{Expect: "+PONG\r\n"}, "passed"},
		"greets":                {serve(t, greets("220 ready\r\n")), longTimeout, spec.TCPCheck{Expect: "220 "}, "passed"},
		"is sent to only":       {redis, longTimeout, spec.TCPCheck{Send: "QUIT\r\n"}, "passed"},
		"says something else":   {serve(t, func(c net.Conn) { _, _ = io.WriteString(c, "-LOADING\x00\xff\r\n") }), longTimeout, spec.TCPCheck{Expect: "+PONG"}, `the response does not contain the expected "+PONG": -LOADING ?`},
		"goes on waiting":       {serve(t, greets("-LOADING")), shortTimeout, spec.TCPCheck{Expect: "+PONG"}, "no response within 100ms"},
		"closes at once":        {serve(t, func(net.Conn) {}), longTimeout, spec.TCPCheck{Expect: "+PONG"}, "the connection was closed without a response"},
		"says nothing":          {serve(t, greets("")), shortTimeout, spec.TCPCheck{Send: "PING\r\n", Expect: "+PONG"}, "no response within 100ms"},
		"says too much":         {serve(t, flood), longTimeout, spec.TCPCheck{Expect: "+PONG"}, `the first 64 KiB do not contain the expected "+PONG"`},
		"says it at the end":    {serve(t, greets(strings.Repeat("a", maxTCPResponse-2)+"ok")), longTimeout, spec.TCPCheck{Expect: "ok"}, "passed"},
		"says it after the end": {serve(t, greets(strings.Repeat("a", maxTCPResponse-1)+"ok")), longTimeout, spec.TCPCheck{Expect: "ok"}, `the first 64 KiB do not contain the expected "ok"`},
		"refuses":               {probetest.ClosedPort(t), longTimeout, spec.TCPCheck{Expect: "+PONG"}, "connection refused"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := probeServer(t, tt.timeout, ServerCheck{Server: key(tt.address), TCP: &tt.check})
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("reason (-want +got):\n%s", diff)
			}
		})
	}
}

func TestTCPUsesTheAddressAndPortOfTheCheck(t *testing.T) {
	t.Parallel()
	remote := netip.MustParseAddrPort(serve(t, greets("hello")))
	port := int(remote.Port())
	check := spec.TCPCheck{Address: remote.Addr(), Port: &port, Expect: "hello"}
	if reason := probeServer(
		t,
		longTimeout,
		ServerCheck{Server: key("[2001:db8::1]:0"), TCP: &check},
	); reason != "passed" {
		t.Error(reason)
	}
}
