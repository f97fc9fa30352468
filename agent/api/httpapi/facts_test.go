package httpapi

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestStatusHasTheKnownFacts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	config := f.config()
	config.Facts = func() (spec.Facts, error) {
		return spec.Facts{KernelRelease: "6.1.0"}, errors.New("no interfaces")
	}
	f.handler = newTestHandler(t, config)
	if got := f.want(t, http.StatusOK, "GET", "/v1/status", ""); !strings.Contains(got,
		`"facts":{"kernel_release":"6.1.0"}`) {
		t.Errorf("answered %s", got)
	}
}
