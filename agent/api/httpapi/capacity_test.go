package httpapi

import (
	"net/http"
	"strings"
	"testing"
)

func TestMaxObjectsIsEnforced(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	config := f.config()
	config.MaxObjects = func() int { return 3 }
	f.handler = newTestHandler(t, config)
	f.want(t, http.StatusCreated, "PUT", scriptPath, script)
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	f.want(t, http.StatusCreated, "PUT", serverURL, server)
	for path, body := range map[string]string{
		instancePath: instance,
		"/v1/virtual-servers/web/real-servers/192.0.2.22:80": server,
	} {
		if answer := f.want(t, http.StatusInsufficientStorage, "PUT", path, body); !strings.Contains(answer,
			"has 3 objects, and its limit is 3: raise limits.objects") {
			t.Errorf("answered %s", answer)
		}
		if answer := f.want(t, http.StatusOK, "PUT", path+"?dry_run=true", body); !strings.Contains(answer,
			`"detail":"this director has 3 objects, and its limit is 3: raise limits.objects`) {
			t.Errorf("a dry run answered %s", answer)
		}
	}
	f.want(t, http.StatusOK, "PUT", serverURL, `{"weight":2}`) // no more than before
	f.want(t, http.StatusNoContent, "DELETE", serverURL, "")
	f.want(t, http.StatusInsufficientStorage, "PUT", "/v1/virtual-servers/web/real-servers",
		`{"servers":{"192.0.2.21:80":{},"192.0.2.22:80":{}}}`)
	f.want(t, http.StatusCreated, "PUT", "/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.21:80":{}}}`)
	// one for another
	f.want(t, http.StatusOK, "PUT", "/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.22:80":{}}}`)
	f.want(t, http.StatusOK, "PUT", settingsPath+"?dry_run=true", settings)
	if n := f.store.Desired().Objects(); n != 3 {
		t.Errorf("there are %d", n)
	}
}
