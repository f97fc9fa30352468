package provider

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestExplicitTimeoutOutlastsTheDefaultWaitForNewServers(t *testing.T) {
	t.Parallel()
	_, d, _ := agents(t)
	var rejections atomic.Int64
	agent := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: "localhost"})
	agent.Transport = &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", strings.TrimPrefix(d.endpoint, "unix://"))
	}}
	director := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPut || !strings.HasSuffix(r.RequestURI, "/real-servers") || rejections.Add(1) > 3 {
			agent.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusConflict)
		fmt.Fprintf(w, `{"type":%q,"title":"Conflict","status":409,"detail":"booting","starting":true}`, spec.ProblemRegression)
	}))
	t.Cleanup(director.Close)
	config := fmt.Sprintf("provider \"lvs\" { endpoint = %q }\n", director.URL) + editedSite{"group", 100, 100, 80, 21, 1}.hcl()
	runSteps(t,
		resource.TestStep{Config: config, ExpectError: regexp.MustCompile("booting")},
		resource.TestStep{Config: replaceOnce(t, config, "  servers ", "timeouts = { create = \"1m\" }\nservers ")},
	)
}
