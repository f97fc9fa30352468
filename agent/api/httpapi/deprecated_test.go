package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	c := f.config()
	c.Objects = func() int { return 1 }
	c.Doubts = func(any) spec.FieldErrors { return spec.FieldErrors{{Pointer: "/port", Detail: "doubtful"}} }
	f.handler = newTestHandler(t, c)
	if got := f.want(t, http.StatusOK, "PUT", servicePath+"?dry_run=true", service); !strings.Contains(got, "doubtful") {
		t.Errorf("the dry run ignores Config.Doubts: %s", got)
	}
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	f.want(t, http.StatusInsufficientStorage, "PUT", scriptPath, script)
}
