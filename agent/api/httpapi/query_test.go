package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Clients print only the detail of a problem.
func TestInvalidQueryParameterIsNamedInTheDetail(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	for _, path := range []string{"/v1/connections?limit=0", "/v1/connections?limit=100001"} {
		var p spec.Problem
		if err := spec.DecodeAnswer(strings.NewReader(f.want(t, http.StatusUnprocessableEntity, http.MethodGet, path, "")), &p); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(p.Detail, "limit: expected number") {
			t.Errorf("%s: the detail is %q", path, p.Detail)
		}
	}
}
