package traffic_test

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

func TestProbeMeasuresTheGapAndNamesTheServer(t *testing.T) {
	t.Parallel()
	for name, target := range map[string]string{"IPv4": "192.0.2.2:80", "IPv6": "[2001:db8::2]:80"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			client := n.Host(t, "client", "192.0.2.1/24", "2001:db8::1/64")
			server := n.Host(t, "server", "192.0.2.2/24", "2001:db8::2/64")
			traffic.ServeWeb(t, server, 80)
			probe := traffic.NewProbe(client, netip.MustParseAddrPort(target), 10*time.Millisecond)
			lab.Background(t, probe.Run)
			if err := probe.WaitForAnswers(shortContext(t), 10); err != nil {
				t.Fatal(err)
			}
			probe.Reset()

			const outage = 200 * time.Millisecond
			began := time.Now()
			if err := server.Isolate(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(outage)
			if err := server.Restore(); err != nil {
				t.Fatal(err)
			}
			if err := probe.WaitForAnswers(shortContext(t), 10); err != nil {
				t.Fatal(err)
			}
			// A response may still be in flight when the outage begins.
			if gap, most := probe.Gap(), time.Since(began)+outage/2; gap < outage/2 || gap > most {
				t.Errorf("gap of %v, want %v to %v", gap, outage/2, most)
			}
			responses := probe.Answers()
			if responses["server"] < 10 || len(responses) != 1 {
				t.Errorf("answers %v, want 10 and more of server alone", responses)
			}
		})
	}
}

func TestProbeCountsFailedRequests(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	client := n.Host(t, "client", "192.0.2.1/24")
	n.Host(t, "server", "192.0.2.2/24")
	for name, target := range map[string]string{
		"refused":  "192.0.2.2:80",
		"no route": "198.51.100.1:80",
	} {
		t.Run(name, func(t *testing.T) {
			probe := traffic.NewProbe(client, netip.MustParseAddrPort(target), time.Millisecond)
			lab.Background(t, probe.Run)
			for ctx := shortContext(t); probe.Failures() < 3; time.Sleep(time.Millisecond) {
				if ctx.Err() != nil {
					t.Fatalf("%d failures, want 3", probe.Failures())
				}
			}
			if responses := probe.Answers(); len(responses) > 0 {
				t.Errorf("answers %v from nobody", responses)
			}
		})
	}
}

func TestProbeDistinguishesASlowServerFromLostPackets(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	client, server := n.Host(t, "client", "192.0.2.1/24"), n.Host(t, "server", "192.0.2.2/24")
	slow := &http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		time.Sleep(1500 * time.Millisecond)
	})}
	defer func() { _ = slow.Close() }()
	target := netip.MustParseAddrPort("192.0.2.2:80")
	if err := server.Do(func() error {
		listener, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(target))
		if err == nil {
			go func() { _ = slow.Serve(listener) }()
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	strict, patient := traffic.NewProbe(client, target, 50*time.Millisecond), traffic.NewProbe(client, target, 50*time.Millisecond)
	patient.Patience = 5 * time.Second
	lab.Background(t, strict.Run)
	lab.Background(t, patient.Run)
	if err := patient.WaitForAnswers(shortContext(t), 5); err != nil || patient.Failures() > 0 || !strings.Contains(strict.Causes(), "timeout") {
		t.Fatalf("%v; failures with Patience: %q, without: %q", err, patient.Causes(), strict.Causes())
	}

	// A retransmitted SYN would succeed after this outage.
	if err := server.Isolate(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(500 * time.Millisecond)
	if err := server.Restore(); err != nil {
		t.Fatal(err)
	}
	if err := patient.WaitForAnswers(shortContext(t), 40); err != nil || patient.Failures() == 0 {
		t.Errorf("%v; an outage of 500 ms fails no request", err)
	}
}

func shortContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	t.Cleanup(cancel)
	return ctx
}
