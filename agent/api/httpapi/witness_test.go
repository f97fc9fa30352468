package httpapi

import (
	"context"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestWitnessProbesOnlyForAValidRequest(t *testing.T) {
	t.Parallel()
	for query, want := range map[string]string{
		"endpoints=192.0.2.100:80,[2001:db8::100]:80&handshakes=3": "",
		"handshakes=3":                           "endpoints",
		"endpoints=192.0.2.100":                  "write 192.0.2.100:80",
		"endpoints=192.0.2.100:0":                "write 192.0.2.100:80",
		"endpoints=192.0.2.100:80,":              "write 192.0.2.100:80",
		"endpoints=example.com:80":               "write 192.0.2.100:80",
		"endpoints=192.0.2.100:80&handshakes=0":  "handshakes",
		"endpoints=192.0.2.100:80&handshakes=17": "handshakes",
		"endpoints=192.0.2.100:80" + strings.Repeat(",192.0.2.100:80", spec.MaxWitnessEndpoints): "at most 100",
	} {
		f, handshakes := newUnstartedFixture(), 0
		c := f.config()
		c.Witness = func(_ context.Context, r spec.WitnessRequest) spec.WitnessReport {
			handshakes = r.Handshakes * len(r.Endpoints)
			return spec.WitnessReport{Results: map[netip.AddrPort]spec.Handshakes{r.Endpoints[0]: {Outcome: spec.HandshakeRefused}}}
		}
		f.handler = newTestHandler(t, c)
		status, wantHandshakes := http.StatusUnprocessableEntity, 0
		if want == "" {
			status, want, wantHandshakes = http.StatusOK, `"192.0.2.100:80":{"outcome":"refused"`, 6
		}
		if got := f.want(t, status, "GET", "/v1/witness?"+query, ""); !strings.Contains(got, want) || handshakes != wantHandshakes {
			t.Errorf("%s: %d handshakes and %s, want %q", query, handshakes, got, want)
		}
	}
}
