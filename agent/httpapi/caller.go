package httpapi

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/api/quota"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/grant"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// caller is the authenticated sender of a request.
type caller struct {
	// name is the name of a token, of a client certificate, or the user id at a unix socket.
	name   string
	source string
	scope  Scope
	limit  *grant.Limit // nil unless the token is limited to some real servers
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

	var peer *unix.Ucred
	err = raw.Control(func(fd uintptr) {
		peer, _ = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED)
	})
	if err != nil || peer == nil {
		return ctx
	}

	user := fmt.Sprintf("uid %d", peer.Uid)
	return context.WithValue(ctx, peerKey{}, caller{
		name:    user,
		source:  fmt.Sprintf("pid %d", peer.Pid),
		scope:   ScopeWrite,
		account: quota.Account{Credential: user},
	})
}

// audit logs a change: who made it, from where, and the ETags of the object before and after.
func (a *api) audit(ctx context.Context, what string, kind spec.Kind, name, before, after string) {
	server := ""
	if key, err := spec.ParseServerKey(name); err == nil && kind == spec.KindRealServer {
		name, server = key.VirtualServer, key.Address.String()
	}

	a.writeAudit(ctx, "changed on request", slices.Concat(
		[]slog.Attr{slog.String("audit", what), slog.String("kind", kind.String())}, spec.LogAttrs(kind, name, server),
		[]slog.Attr{slog.String("old", before), slog.String("new", after)})...)
}

// auditSecrets logs that a response contained secrets.
func (a *api) auditSecrets(ctx context.Context, what string) {
	a.writeAudit(ctx, "gave secrets on request", slog.String("audit", what))
}

// writeAudit logs an audit record with its caller. It bypasses the logger's level check, because the audit trail must
// be complete at every log level.
func (a *api) writeAudit(ctx context.Context, message string, attrs ...slog.Attr) {
	record := slog.NewRecord(time.Now(), slog.LevelInfo, message, 0)
	record.AddAttrs(attrs...)
	record.AddAttrs(callerAttrs(ctx)...)
	_ = a.log.Handler().Handle(ctx, record) // there is nowhere to report a failing log
}

// callerAttrs returns the log attributes of a request's sender.
func callerAttrs(ctx context.Context) []slog.Attr {
	c := callerOf(ctx)
	return []slog.Attr{slog.String("caller", c.name), slog.String("source", c.source),
		slog.Any("request", ctx.Value(requestKey{}))}
}

// sourceOf returns the address that a request comes from, without its port.
func sourceOf(r *http.Request) string {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}
