package httpapi

import (
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkPreconditions checks If-Match and If-None-Match (RFC 9110 §13). A retry must not fail because the first request
// succeeded. So an equal spec matches, and so does an object that was created with the same idempotency key.
func checkPreconditions(d spec.Desired, of spec.Kind, key string, r request, exists, equal bool, before any) *problem.Error {
	predatesRequest := exists && !d.CreatedBy(of, key, r.idempotencyKey, time.Now())
	if predatesRequest && !r.resource.MayTakeOver(d, of, key) {
		if err := checkIfNoneMatch(of, key, r, before); err != nil {
			return err
		}
	}

	if equal {
		return nil
	}
	return checkIfMatch(of, key, r, exists, before)
}

func checkIfNoneMatch(of spec.Kind, key string, r request, before any) *problem.Error {
	switch {
	case r.ifNoneMatch == "" || !r.ifNoneMatch.hasWeak(spec.ETag(before)):
		return nil
	case r.ifNoneMatch == "*":
		return newProblem(http.StatusPreconditionFailed, fmt.Sprintf("%s %q already exists", of, key), nil)
	}
	return newProblem(http.StatusPreconditionFailed,
		fmt.Sprintf("%s %q still matches If-None-Match", of, key), nil)
}

func checkIfMatch(of spec.Kind, key string, r request, exists bool, before any) *problem.Error {
	if r.ifMatch == "" {
		return nil
	}
	if exists && r.ifMatch.hasStrong(spec.ETag(before)) {
		return nil
	}
	return newProblem(http.StatusPreconditionFailed,
		fmt.Sprintf("%s %q has changed since you read it: read it again", of, key), nil)
}
