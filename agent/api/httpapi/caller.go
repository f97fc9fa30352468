package httpapi

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// caller is the sender of a request, as the routes judge it. Its fields are those of Caller.
type caller struct {
	name, source string
	scope        auth.Scope
	limit        *grant.Limit
	certified    bool
}

func newCaller(c auth.Caller) caller {
	return caller{name: c.Name, source: c.Source, scope: c.Scope, limit: c.Limit, certified: c.Certified}
}

func callerOf(ctx context.Context) caller { return newCaller(auth.CallerOf(ctx)) }

// writesAll reports whether the caller may change any object. That includes callers of routes without authentication.
func (c caller) writesAll() bool { return c.scope == auth.ScopeWrite || c.scope == "" }

// isPartner reports whether the caller has the certificate with which directors query each other.
func (c caller) isPartner() bool { return c.certified && c.name == spec.ReaderName }
