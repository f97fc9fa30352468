package client

import "context"

type forReportKey struct{}

// ForReport returns a context in which a snapshot is read only to report on it. A stopping agent still responds to such a read.
func ForReport(ctx context.Context) context.Context {
	return context.WithValue(ctx, forReportKey{}, true)
}

func isForReport(ctx context.Context) bool { return ctx.Value(forReportKey{}) != nil }
