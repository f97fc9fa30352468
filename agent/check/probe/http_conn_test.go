package probe

import (
	"crypto/tls"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestServerThatRespondsWithoutReading(t *testing.T) {
	t.Parallel()
	const complete = "HTTP/1.1 200 OK\r\nContent-Length: 6\r\n\r\nsynced"
	config, _ := selfSigned(t)
	for name, tt := range map[string]struct {
		response, upload string
		tls              *spec.TLSCheck
		passes           bool
	}{
		"with a length":    {response: complete, passes: true},
		"without a length": {response: "HTTP/1.0 200 OK\r\n\r\nsynced", passes: true},
		"to a long upload": {response: complete, upload: strings.Repeat("a", 60<<10), passes: true},
		"over TLS":         {response: complete, tls: &spec.TLSCheck{}, passes: true},
		"unavailable":      {response: strings.Replace(complete, "200", "503", 1)},
		"truncated":        {response: strings.Replace(complete, "6", "7", 1)},
		"truncated chunks": {response: "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nsynced\r\n"},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, func(c net.Conn) {
				if tt.tls != nil {
					c = tls.Server(c, config)
				}
				_, _ = io.WriteString(c, tt.response)
			})
			check := httpCheck(func(v *spec.HTTPCheck) { v.Method, v.Body, v.TLS, v.ExpectedBody = "POST", tt.upload, tt.tls, "synced" })
			for round := range 100 {
				if got := probeServer(t, longTimeout, ServerCheck{Server: key(server), HTTP: check}); (got == "passed") != tt.passes {
					t.Fatalf("round %d: %s", round, got)
				}
			}
		})
	}
}
