package httpapi

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
)

const dryRunParameter = "dry_run"

// rejectIgnoredDryRun stops a write that asks for a dry run and would take effect. huma ignores a parameter that the
// operation does not declare, an empty value, and all values but the first.
func rejectIgnoredDryRun(ctx huma.Context, next func(huma.Context)) {
	r, w := humago.Unwrap(ctx)
	values := r.URL.Query()[dryRunParameter]
	if isGetOrHead(r) || !slices.ContainsFunc(values, isNotFalse) {
		next(ctx)
		return
	}

	switch parsed := ctx.Query(dryRunParameter); {
	case !declaresDryRun(ctx.Operation()):
		problem.Write(w, http.StatusBadRequest,
			fmt.Sprintf("%s %s has no dry run, so nothing was changed: omit dry_run to apply the request", r.Method, ctx.Operation().Path))
	case slices.Contains(values, "") || !isNotFalse(parsed):
		problem.Write(w, http.StatusBadRequest, "dry_run is empty or has conflicting values: write dry_run=true or dry_run=false")
	default:
		next(ctx)
	}
}

func isNotFalse(value string) bool {
	isTrue, err := strconv.ParseBool(value)
	return isTrue || err != nil
}

func declaresDryRun(op *huma.Operation) bool {
	return slices.ContainsFunc(op.Parameters, func(p *huma.Param) bool { return p.In == "query" && p.Name == dryRunParameter })
}
