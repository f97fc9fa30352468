package httpapi

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi/apitest"
)

func TestEveryWriteHonorsOrRejectsDryRun(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	f.want(t, http.StatusCreated, "PUT", serverURL, server)
	f.want(t, http.StatusCreated, "PUT", instancePath, instance)
	before := f.store.Desired().Revision

	routers, unfenced, c := &fakeRouters{}, 0, f.config()
	c.Routers, c.Anycast = routers, routers
	c.Unfence = func(string) []string {
		unfenced++
		return []string{"db"}
	}
	f.handler = Routes(c)

	for route, operations := range apitest.Read(t, f.handler).Paths {
		path := strings.NewReplacer("{name}", "web", "{server}", "192.0.2.21:80").Replace(route)
		for method := range operations {
			if method = strings.ToUpper(method); method == http.MethodGet {
				continue
			}

			// This also keeps the read scope's list of routes equal to those that declare the parameter.
			honors := dryRunRoutes.MatchString(method + " " + path)
			for query, rejected := range map[string]bool{
				"dry_run=true": !honors, "dry_run=1": !honors, "dry_run": true, "dry_run=": true, "dry_run=yes": true, "dry_run=false&dry_run=true": true,
			} {
				response := f.call(t, method, path+"?"+query+"&to=www", "{}")
				body, _ := io.ReadAll(response.Body)
				if got := response.StatusCode >= http.StatusBadRequest && strings.Contains(string(body), "dry_run"); got != rejected {
					t.Errorf("%s %s?%s returned %d: %s", method, path, query, response.StatusCode, body)
				}
			}
		}
	}
	if after := f.store.Desired().Revision; after != before || routers.calls != nil || unfenced > 0 {
		t.Errorf("dry runs changed the revision from %d to %d, requested %v and ended %d fences", before, after, routers.calls, unfenced)
	}

	f.want(t, http.StatusOK, "GET", servicePath+"?dry_run=true", "")
	f.want(t, http.StatusBadRequest, "POST", instancePath+"/unfence?dry_run=true", "")
	f.want(t, http.StatusNoContent, "POST", instancePath+"/unfence?dry_run=false", "")
}
