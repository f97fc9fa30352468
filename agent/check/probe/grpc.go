package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strings"
	"sync"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/status"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxGRPCResponse is the maximum size of a response in bytes. A valid one contains a single number.
const maxGRPCResponse = 4 << 10

// grpcProbe succeeds if the server's health service returns SERVING.
type grpcProbe struct {
	dial  dialFunc
	check spec.GRPCCheck
}

// Probe implements kind.
func (p grpcProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	server = probeAddress(server, p.check.Address, p.check.Port)
	secure := insecure.NewCredentials()
	if p.check.TLS != nil {
		config, err := tlsConfig(ctx, *p.check.TLS, "", server.Addr())
		if err != nil {
			return err
		}
		secure = credentials.NewTLS(config)
	}

	requestCtx, done := context.WithCancel(ctx)
	defer done()

	var connError firstError
	client, err := newGRPCClient(server, dialUntil(requestCtx, p.dial), secure, &connError)
	if err != nil {
		return errors.New(oneLine(err.Error()))
	}
	defer func() { _ = client.Close() }() // the call is complete

	request := &grpc_health_v1.HealthCheckRequest{Service: p.check.Service}
	response, err := grpc_health_v1.NewHealthClient(client).Check(ctx, request)
	if err != nil {
		return p.reason(ctx, connError.get(), err)
	}
	if s := response.GetStatus(); s != grpc_health_v1.HealthCheckResponse_SERVING {
		notesOf(ctx).errorResponse.Store(true)
		return fmt.Errorf("status %s, want SERVING", s)
	}
	return nil
}

// newGRPCClient returns a client for one call. It records a failure to connect, or of the handshake, in connError.
func newGRPCClient(
	server netip.AddrPort, dial dialFunc, secure credentials.TransportCredentials, connError *firstError,
) (*grpc.ClientConn, error) {
	connect := func(ctx context.Context, address string) (net.Conn, error) {
		conn, err := dial(ctx, "tcp", address)
		return conn, connError.record(err)
	}

	// The passthrough scheme and a custom dialer prevent name lookups, and proxies from the environment.
	return grpc.NewClient("passthrough:///"+server.String(),
		grpc.WithUserAgent(userAgent),
		grpc.WithDisableServiceConfig(),
		grpc.WithDisableRetry(),
		grpc.WithDisableHealthCheck(),
		grpc.WithMaxHeaderListSize(maxHeader),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(maxGRPCResponse)),
		grpc.WithTransportCredentials(recordingCredentials{secure, connError}),
		grpc.WithContextDialer(connect),
	)
}

// reason turns the error of a call into a reason for the user. The call's error contains the connection's error only as
// text, so the latter is passed separately.
func (p grpcProbe) reason(ctx context.Context, connection, call error) error {
	if reason := tlsReason(connection); reason != nil {
		return reason
	}
	if connection != nil || ctx.Err() != nil {
		return networkReason(ctx, errors.Join(connection, context.Cause(ctx)))
	}

	switch s := status.Convert(call); s.Code() {
	case codes.DeadlineExceeded:
		return networkReason(ctx, context.DeadlineExceeded)
	case codes.NotFound:
		return fmt.Errorf("the server does not know the service %q", oneLine(p.check.Service))
	case codes.Unimplemented:
		return errors.New("the server has no health service (grpc.health.v1)")
	case codes.Unavailable:
		return transportReason(ctx, s.Message())
	default:
		return fmt.Errorf("the call failed: %s: %s", s.Code(), oneLine(s.Message()))
	}
}

// transportReason is reason for a closed connection. grpc has no types for these errors, only texts.
func transportReason(ctx context.Context, text string) error {
	if _, why, ok := strings.Cut(text, "error reading server preface: "); ok {
		text = strings.TrimSuffix(why, `"`)
	}
	for _, where := range []string{"closing transport due to: ", "error reading from server: "} {
		text = strings.TrimPrefix(text, where)
	}

	switch {
	case strings.HasSuffix(text, "EOF"):
		return networkReason(ctx, io.EOF)
	case strings.HasSuffix(text, syscall.ECONNRESET.Error()):
		return networkReason(ctx, syscall.ECONNRESET)
	}
	return fmt.Errorf("the response is not gRPC: %s", oneLine(text))
}

// recordingCredentials records the first error of a handshake.
type recordingCredentials struct {
	credentials.TransportCredentials
	connError *firstError
}

// ClientHandshake implements credentials.TransportCredentials.
func (h recordingCredentials) ClientHandshake(
	ctx context.Context,
	authority string,
	conn net.Conn,
) (net.Conn, credentials.AuthInfo, error) {
	secure, info, err := h.TransportCredentials.ClientHandshake(ctx, authority, conn)
	return secure, info, h.connError.record(err)
}

// Clone implements credentials.TransportCredentials.
func (h recordingCredentials) Clone() credentials.TransportCredentials {
	return recordingCredentials{h.TransportCredentials.Clone(), h.connError}
}

// firstError holds the first error of a connection.
type firstError struct {
	mu  sync.Mutex
	err error
}

// record keeps the first error, and returns err.
func (t *firstError) record(err error) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err == nil {
		t.err = err
	}
	return err
}

func (t *firstError) get() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
}
