package probe

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"net/netip"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestPlainRequestsNeedNoOtherGoroutine(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change  func(*spec.HTTPCheck)
		isPlain bool
	}{
		"default":           {func(*spec.HTTPCheck) {}, true},
		"redirects":         {func(v *spec.HTTPCheck) { v.FollowRedirects = true }, true},
		"body":              {func(v *spec.HTTPCheck) { v.Method, v.Body = http.MethodPost, "a" }, false},
		"connection header": {func(v *spec.HTTPCheck) { v.Headers = map[string]string{"connection": "close"} }, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := serve(t, func(c net.Conn) {
				request, err := http.ReadRequest(bufio.NewReader(c))
				if err != nil || !request.Close {
					t.Errorf("the request does not close the connection: %v, %v", request, err)
					return
				}
				_, _ = io.Copy(io.Discard, request.Body)
				_, _ = io.WriteString(c, "HTTP/1.1 103 Early Hints\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nup")
			})

			var onCaller bool
			probe := httpProbe{check: *httpCheck(tt.change), dial: func(ctx context.Context, network, address string) (net.Conn, error) {
				onCaller = strings.Contains(string(debug.Stack()), "httpProbe.Probe")
				return new(net.Dialer).DialContext(ctx, network, address)
			}}
			probe.check.ExpectedBody = "up"

			if err := probe.Probe(t.Context(), netip.MustParseAddrPort(server)); err != nil || onCaller != tt.isPlain {
				t.Errorf("error %v; connected on the caller's goroutine: %t, want %t", err, onCaller, tt.isPlain)
			}
		})
	}
}
