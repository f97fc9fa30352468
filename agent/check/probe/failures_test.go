package probe

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestOnlyAServiceThatDoesNotRunIsDown(t *testing.T) {
	t.Parallel()
	overloaded := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "connection refused", http.StatusServiceUnavailable)
	}))
	defer overloaded.Close()

	closed := Network{Dial: func(*net.Dialer, context.Context, string, string) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}
	}}
	probe := func(n Network, kind string) error {
		port := netip.MustParseAddrPort(overloaded.Listener.Addr().String()).Port()
		return n.Script(t.Context(), spectest.Decode[spec.CheckScript](fmt.Sprintf(`%q:{"port":%d}`, kind, port)))
	}

	for name, c := range map[string]struct {
		err     error
		stopped bool
	}{
		"TCP refused":        {probe(closed, "tcp"), true},
		"HTTP refused":       {probe(closed, "http"), true},
		"one of two probes":  {joinErrors([]error{TimeoutError{After: time.Second}, syscall.ECONNREFUSED}), true},
		"dead process":       {findProcesses(t.Context(), spec.Processes{Process: "no-such-program"}), true},
		"program is refused": {&sandbox.ExitError{Status: 7, Line: "Connection refused"}, true},
		"program fails":      {&sandbox.ExitError{Status: 1}, false},
		"timeout":            {TimeoutError{After: time.Second}, false},
		"status 503":         {probe(Network{}, "http"), false},
	} {
		if got := isDown(c.err); got != c.stopped {
			t.Errorf("%s: down is %t", name, got)
		}
	}
}

func TestOnlyALostQuorumIsReportedAsSuch(t *testing.T) {
	t.Parallel()
	for cause, want := range map[rejectionCause]bool{quorumLost: true, serverStopped: false} {
		err := databaseProbe{}.failure(t.Context(), netip.AddrPort{}, rejection{cause: cause})
		if !isStopped(err) || lacksQuorum(err) != want {
			t.Errorf("cause %d: %#v", cause, err)
		}
	}
}
