package auth

import (
	"context"
	"net"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
)

// Caller is the authenticated sender of a request.
type Caller struct {
	// Name is the name of a token, of a client certificate, or the user ID at a unix socket.
	Name   string
	Source string
	Scope  Scope
	Limit  *grant.Limit // nil unless the token is limited to some real servers
	// Certified is set if Name and Scope are those of a client certificate.
	Certified bool
	// account counts what the caller uses of shared resources. Names cannot, because they are not unique.
	account quota.Account
}

type callerKey struct{}

// CallerOf returns the sender of a request, or the zero value for a request that needs no credentials.
func CallerOf(ctx context.Context) Caller {
	c, _ := ctx.Value(callerKey{}).(Caller)
	return c
}

// sourceOf returns the address that a request comes from, without its port.
func sourceOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}
