package spec

import "log/slog"

// LogAttrs identifies an object in a log line with the labels of its metrics. server is set only for a real server.
func LogAttrs(kind Kind, name, server string) []slog.Attr {
	k := kind.info()
	if k == nil || k.Label == "" {
		return nil
	}
	attrs := []slog.Attr{{Key: k.Label, Value: slog.StringValue(name)}}
	if kind == KindRealServer {
		attrs = append(attrs, slog.String("real_server", server))
	}
	return attrs
}
