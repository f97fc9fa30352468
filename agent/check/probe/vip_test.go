package probe

import (
	"context"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fakeVIPs returns its error. Like a real probe, it reports silence only when the context is done.
type fakeVIPs struct{ err error }

func (f fakeVIPs) Probe(ctx context.Context, _ netip.Addr, _ spec.VIPPath) error {
	if f.err == (spec.VIPError{Path: webVIP}) { //nolint:errorlint // it is not wrapped
		<-ctx.Done()
	}
	return f.err
}

var webVIP = spec.VIPPath{VIP: netip.MustParseAddr("192.0.2.100"), Port: 80}

func TestVIPProbeCombinesWithTheKindsOfACheck(t *testing.T) {
	t.Parallel()
	silent := spec.VIPError{Path: webVIP}
	for name, test := range map[string]struct {
		own, vip error
		reason   string
		local    bool
		takes    time.Duration
	}{
		"both pass":                {},
		"no VIP":                   {nil, silent, "no response on the VIP 192.0.2.100:80", false, time.Second},
		"server down":              {unix.ECONNREFUSED, silent, "connection refused", false, 0},
		"VIP probe cannot run":     {nil, unix.EMFILE, "cannot probe the VIP: too many open files", true, 0},
		"kind cannot run":          {unix.EMFILE, nil, "too many open files", true, 0},
		"kind cannot run, not VIP": {unix.EMFILE, silent, "no response on the VIP 192.0.2.100:80", false, time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				n := Network{VIPs: fakeVIPs{test.vip}, Dial: func(*net.Dialer, context.Context, string, string) (net.Conn, error) {
					conn, _ := net.Pipe()
					return conn, test.own
				}}
				ctx, cancel := WithTimeout(t.Context(), time.Second)
				defer cancel()
				began, reason := time.Now(), ""
				err := n.Server(ctx, ServerCheck{Server: key(one), TCP: &spec.TCPCheck{}, VIP: webVIP})
				if err != nil {
					reason = err.Error()
				}
				if took := time.Since(began); reason != test.reason || IsLocal(err) != test.local || took != test.takes {
					t.Errorf("got %q, local %t, after %s; want %q, %t, %s", reason, IsLocal(err), took, test.reason, test.local, test.takes)
				}
			})
		})
	}
}
