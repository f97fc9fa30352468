package diagnostic

import (
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// FromErrors returns the failures of directors. pointer maps an API field to its location in the configuration.
func FromErrors(schemaType attr.Type, pointer func(director, field string) string,
	failed map[string]error,
) List {
	var c List
	for _, director := range slices.Sorted(maps.Keys(failed)) {
		err := failed[director]
		apiErr, ok := errors.AsType[*client.Error](err)

		switch {
		case client.IsRolledBack(err):
			c.Add(director, path.Empty(), apiErr.Reason()+rollbackHint)
		case client.IsRegression(err):
			c.Add(director, path.Empty(), apiErr.Reason()+regressionHint+repetitionHint(apiErr))
		case ok && len(apiErr.Problem.Errors) > 0:
			for _, e := range apiErr.Problem.Errors {
				e.Detail = fieldDetail(apiErr, e)
				c.AddField(director, schemaType, pointer(director, e.Pointer), e)
			}
		case ok:
			c.Add(director, path.Empty(), apiErr.Reason()+versionHint(apiErr))
		case client.IsUnreachable(err):
			c.Add(director, path.Empty(), UnreachableText(err)+OnUnreachableHint)
		default:
			c.Add("", path.Empty(), err.Error())
		}
	}
	return c
}

// VerifyHint is appended to the error about a change that verification stopped.
const VerifyHint = "To apply it anyway, set verify_changes = false in the provider, or LVS_VERIFY_CHANGES=false."

const regressionHint = "\n\nThe director rejected this change, so traffic is not affected. " + VerifyHint

const rollbackHint = "\n\nThe previous configuration is in effect again. " + VerifyHint

// OnUnreachableHint follows the error about an unreachable director.
const OnUnreachableHint = ` To continue without it, set on_unreachable = "warn" in the provider, or LVS_ON_UNREACHABLE=warn.`

// NotConfigured explains why the provider cannot reach any director yet.
const NotConfigured = "The provider's directors, on_unreachable or adopt_existing depends on a value that is not known yet. " +
	"First apply the resources that provide that value, with -target."

// UnreachableText returns the reason in an error for which client.IsUnreachable is true.
func UnreachableText(err error) string {
	gone, _ := errors.AsType[*client.UnreachableError](err)
	return gone.Reason()
}

// repetitionHint explains the time that a rejected write has taken.
func repetitionHint(apiErr *client.Error) string {
	if apiErr.RepeatedFor == 0 {
		return ""
	}
	return "\n\nThe provider waited up to " + apiErr.RepeatedFor.String() + " for the trial of this change to pass."
}

// fieldDetail returns the text for a rejected field. The provider sends recommended by default, so an agent that cannot decode it
// rejects an attribute that the user has never written.
func fieldDetail(apiErr *client.Error, e spec.FieldError) string {
	if apiErr.Problem.Status == http.StatusBadRequest && e.Pointer == "/recommended" {
		return "the agent is too old for recommended, which defaults to true: upgrade lvs-agent on that director first, " +
			"or set recommended = false"
	}
	return e.Detail + versionHint(apiErr)
}

// versionHint explains a request that an agent does not understand. A provider sends only what an agent of its own
// version knows.
func versionHint(apiErr *client.Error) string {
	p := apiErr.Problem
	fromAgent := p.Type != ""
	notUnderstood := p.Status == http.StatusBadRequest || p.Status == http.StatusNotFound
	if !fromAgent || !notUnderstood {
		return ""
	}

	// A missing object has the same status as a missing route.
	if p.Status == http.StatusNotFound {
		return ". If the object was deleted during this run, plan again. Otherwise, upgrade lvs-agent on that director"
	}
	return ". The agent's version differs from the provider's: upgrade lvs-agent on that director"
}
