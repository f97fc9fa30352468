package probe

import (
	"context"
	"net"
	"runtime"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

// verbose is a health service whose response has an additional megabyte.
type verbose struct {
	grpc_health_v1.UnimplementedHealthServer
}

func (verbose) Check(context.Context, *grpc_health_v1.HealthCheckRequest) (*grpc_health_v1.HealthCheckResponse, error) {
	response := &grpc_health_v1.HealthCheckResponse{Status: grpc_health_v1.HealthCheckResponse_SERVING}
	// An unknown field.
	response.ProtoReflect().SetUnknown([]byte("\x7a\x80\x80\x40" + strings.Repeat("a", 1<<20)))
	return response, nil
}

func TestGRPCRejectsLongResponses(t *testing.T) {
	t.Parallel()
	server := rpcServer(t, func(s *grpc.Server) { grpc_health_v1.RegisterHealthServer(s, verbose{}) })
	want := "the call failed: ResourceExhausted: grpc: received message larger than max (1048582 vs. 4096)"
	if diff := cmp.Diff(
		want,
		probeServer(t, longTimeout, ServerCheck{Server: key(server), GRPC: &spec.GRPCCheck{}}),
	); diff != "" {
		t.Errorf("reason (-want +got):\n%s", diff)
	}
}

func TestSMTPRejectsLongResponses(t *testing.T) {
	t.Parallel()
	server := serve(t, func(c net.Conn) {
		dialogue("220 hello\r\n")(c)
		endlessly("250-hello\r\n")(c)
	})
	check := spec.DefaultSMTPCheck()
	if diff := cmp.Diff(
		"the server sent more than 64 KiB",
		probeServer(t, longTimeout, ServerCheck{Server: key(server), SMTP: &check}),
	); diff != "" {
		t.Errorf("reason (-want +got):\n%s", diff)
	}
}

// Errors before the handshake are the same for all protocols.
func TestTLSFromServersThatMisbehave(t *testing.T) {
	t.Parallel()
	over := make(chan struct{})
	t.Cleanup(func() { close(over) })
	secure := spec.DefaultTLSCheck()
	web, mail := spec.DefaultHTTPCheck(), spec.DefaultSMTPCheck()
	web.TLS, mail.TLS = &secure, &secure
	// A record of a handshake that announces a message of 16 MB, and then more of them.
	handshake := "\x16\x03\x03\x40\x00" + "\x02\xff\xff\xff" + strings.Repeat("a", 16380)
	for name, tt := range map[string]struct {
		address      string
		shortTimeout bool
		want         string
	}{
		"refuses":                         {probetest.ClosedPort(t), false, "connection refused"},
		"does not accept":                 {probetest.Blackhole(t), true, "no response within 100ms"},
		"says nothing":                    {serve(t, func(net.Conn) { <-over }), true, "no response within 100ms"},
		"closes at once":                  {serve(t, hangUp), false, "the connection was closed without a response"},
		"sends garbage":                   {serve(t, endlessly("SSH-2.0-OpenSSH_9.2p1\r\n")), false, "the response is not TLS: first record does not look like a TLS handshake"},
		"shakes hands at too much length": {serve(t, endlessly(handshake)), false, "tls: handshake message of length 16777215 bytes exceeds maximum of 65536 bytes"},
	} {
		for kind, check := range map[string]ServerCheck{"http": {HTTP: &web}, "smtp": {SMTP: &mail}, "grpc": {GRPC: &spec.GRPCCheck{TLS: &secure}}} {
			t.Run(name+" over "+kind, func(t *testing.T) {
				t.Parallel()
				timeout := longTimeout
				if tt.shortTimeout {
					timeout = shortTimeout
				}
				check.Server = key(tt.address)
				if diff := cmp.Diff(tt.want, probeServer(t, timeout, check)); diff != "" {
					t.Errorf("reason (-want +got):\n%s", diff)
				}
			})
		}
	}
}

// Not parallel, because it measures memory. The servers would send gigabytes before the timeout.
func TestEndlessResponsesUseLittleMemory(t *testing.T) {
	flood := serve(t, endlessly(strings.Repeat("a", 64<<10)))
	header := serve(t, endless("HTTP/1.1 200 OK\r\nX-A: ", strings.Repeat("b", 64<<10)))
	body := serve(t, endless("HTTP/1.1 200 OK\r\n\r\n", strings.Repeat("b", 64<<10)))
	web, kept, mail := spec.DefaultHTTPCheck(), spec.DefaultHTTPCheck(), spec.DefaultSMTPCheck()
	kept.ExpectedBody = "c"
	for what, check := range map[string]ServerCheck{
		"tcp":                       {Server: key(flood), TCP: &spec.TCPCheck{Expect: "b"}},
		"smtp":                      {Server: key(flood), SMTP: &mail},
		"grpc":                      {Server: key(flood), GRPC: &spec.GRPCCheck{}},
		"http, a header":            {Server: key(header), HTTP: &web},
		"http, a body":              {Server: key(body), HTTP: &web},
		"http, a body that is kept": {Server: key(body), HTTP: &kept},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if got := probeServer(t, longTimeout, check); got == "passed" || strings.HasPrefix(got, "no response") {
			t.Errorf("%s: %s", what, got)
		}
		runtime.ReadMemStats(&after)
		// The total of all allocations, including buffers that have been replaced by larger ones.
		if took := (after.TotalAlloc - before.TotalAlloc) >> 20; took >= 32 {
			t.Errorf("%s: %d MiB were taken", what, took)
		}
	}
}
