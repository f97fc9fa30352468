package peers

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

func TestPartnersUseAProxyOnlyIfConfigured(t *testing.T) {
	var proxied atomic.Bool
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		proxied.Store(true)
		w.WriteHeader(http.StatusForbidden)
	}))
	defer proxy.Close()
	other := httptest.NewTLSServer(http.NotFoundHandler())
	defer other.Close()
	for _, spell := range []func(string) string{strings.ToUpper, strings.ToLower} {
		t.Setenv(spell("HTTPS_PROXY"), proxy.URL)
		t.Setenv(spell("NO_PROXY"), "")
	}
	// This address reaches the same server, but is not exempt from proxies as loopback is.
	endpoint := strings.Replace(other.URL, "127.0.0.1", "0.0.0.0", 1)
	for _, want := range []bool{false, true} {
		access, err := Access(&config.Config{Partners: config.Partners{UseProxy: want}}, "d2", endpoint)
		if err != nil {
			t.Fatal(err)
		}
		d, err := client.New(access)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := d.Status(t.Context()); proxied.Load() != want {
			t.Errorf("use_proxy = %t, but proxied = %t: %v", want, proxied.Load(), err)
		}
	}
}
