package daemon

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestEveryKindHasRoutes(t *testing.T) {
	t.Parallel()
	a := assembled(t, memoryConfig(t), store.InMemory(), func(*host.Host) {})
	begin(t, a)
	key := strings.NewReplacer("{name}", "web", "{server}", "192.0.2.21:80")
	for _, kind := range spec.ObjectKinds() {
		response := httptest.NewRecorder()
		a.routes().ServeHTTP(response, httptest.NewRequest(http.MethodPatch, key.Replace(kind.Route), nil))
		if got, want := response.Header().Get("Allow"), "GET, PUT, DELETE"; got != want {
			t.Errorf("%s allows %q, want %q", kind.Route, got, want)
		}
	}
}
