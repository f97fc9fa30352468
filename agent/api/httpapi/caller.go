package httpapi

import (
	"context"
	"fmt"
	"net"
	"net/http"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// caller is the authenticated sender of a request.
type caller struct {
	// name is the name of a token, of a client certificate, or the user id at a unix socket.
	name   string
	source string
	scope  Scope
	limit  *grant.Limit // nil unless the token is limited to some real servers
	// certified is set if name and scope are those of a client certificate.
	certified bool
	// account counts what the caller uses of shared resources. Names cannot, because they are not unique.
	account quota.Account
}

// writesAll reports whether the caller may change any object. That includes callers of routes without authentication.
func (c caller) writesAll() bool { return c.scope == ScopeWrite || c.scope == "" }

// Keys of a request's context.
type (
	callerKey struct{}
	peerKey   struct{}
)

func callerOf(ctx context.Context) caller {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c
}

// withPeer adds the user at the other end of a unix socket to the context. The socket's file mode has already authorized that user.
func withPeer(ctx context.Context, conn net.Conn) context.Context {
	socket, ok := conn.(*net.UnixConn)
	if !ok {
		return ctx
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return ctx
	}

	// The IDs only name the caller, so a failure to read them does not reject it.
	user, process := "uid unknown", "pid unknown"
	err = raw.Control(func(fd uintptr) {
		if peer, err := unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED); err == nil {
			user = fmt.Sprintf("uid %d", peer.Uid)
			process = fmt.Sprintf("pid %d", peer.Pid)
		}
	})
	if err != nil {
		return ctx
	}

	return context.WithValue(ctx, peerKey{}, caller{
		name:    user,
		source:  process,
		scope:   ScopeWrite,
		account: quota.Account{Credential: user},
	})
}

// sourceOf returns the address that a request comes from, without its port.
func sourceOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}

// isPartner reports whether the caller has the certificate with which directors query each other.
func (c caller) isPartner() bool { return c.certified && c.name == spec.ReaderName }
