package client

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestErrorsNameTheProxy(t *testing.T) {
	director := httptest.NewTLSServer(http.NotFoundHandler())
	defer director.Close()
	// This address reaches the same server, but is not exempt from proxies as loopback is.
	endpoint := strings.Replace(director.URL, "127.0.0.1", "0.0.0.0", 1)
	forbid := func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }
	for name, c := range map[string]struct {
		proxy         http.HandlerFunc
		noProxy, want string
	}{
		"down":      {want: "the connection to the proxy failed"},
		"forbidden": {proxy: forbid, want: "the proxy did not open a tunnel: it responded with 403 Forbidden"},
		"hangs up":  {proxy: func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }, want: "the proxy or the director failed"},
		"bypassed":  {proxy: forbid, noProxy: "0.0.0.0", want: "no response from " + endpoint + ": its certificate"},
	} {
		t.Run(name, func(t *testing.T) {
			proxy := httptest.NewServer(c.proxy)
			defer proxy.Close()
			if c.proxy == nil {
				proxy.Close()
			}
			for _, spell := range []func(string) string{strings.ToUpper, strings.ToLower} {
				t.Setenv(spell("HTTPS_PROXY"), strings.Replace(proxy.URL, "//", "//user:secret@", 1))
				t.Setenv(spell("NO_PROXY"), c.noProxy)
			}
			d, err := New(Config{Name: "d1", Endpoint: endpoint, UseProxy: true, Timeout: time.Minute})
			if err != nil {
				t.Fatal(err)
			}
			if _, err = d.Status(t.Context()); !IsUnreachable(err) {
				t.Fatalf("got %v, want an unreachable director", err)
			}
			got := err.Error()
			if !strings.Contains(got, c.want) || strings.Contains(got, proxy.URL) != (c.noProxy == "") || strings.Contains(got, "secret") {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
