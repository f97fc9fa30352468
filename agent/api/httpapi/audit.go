package httpapi

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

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
