package httpserver

import (
	"crypto/tls"
	"net"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestSegmentsAreThoseOfTheRequestsSocket(t *testing.T) {
	t.Parallel()
	listener, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	conn, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	if _, err := conn.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}

	ctx := (&connections{}).connContext(t.Context(), tls.Server(conn, &tls.Config{}))
	if got := SegmentsOf(ctx); got.Sent-got.Lost != 1 {
		t.Errorf("after one write: %+v", got)
	}
	if got := SegmentsOf(t.Context()); got != (spec.Segments{}) {
		t.Errorf("without a connection: %+v", got)
	}
}
