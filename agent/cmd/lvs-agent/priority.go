package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"

	"github.com/coreos/go-systemd/v22/journal"
)

// priorityHandler prefixes each line with its priority, as in sd-daemon(3). The journal strips the prefix, and uses it for
// journalctl --priority.
type priorityHandler struct {
	slog.Handler
	lines *prioritizedLines
}

func newPriorityHandler(w io.Writer, format func(io.Writer) slog.Handler) priorityHandler {
	lines := &prioritizedLines{to: w}
	return priorityHandler{format(lines), lines}
}

// Handle implements slog.Handler.
func (h priorityHandler) Handle(ctx context.Context, r slog.Record) error {
	h.lines.mu.Lock()
	defer h.lines.mu.Unlock()
	switch {
	case r.Level >= slog.LevelError:
		h.lines.priority = journal.PriErr
	case r.Level >= slog.LevelWarn:
		h.lines.priority = journal.PriWarning
	case r.Level >= slog.LevelInfo:
		h.lines.priority = journal.PriInfo
	default:
		h.lines.priority = journal.PriDebug
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h priorityHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return priorityHandler{h.Handler.WithAttrs(attrs), h.lines}
}

// WithGroup implements slog.Handler.
func (h priorityHandler) WithGroup(name string) slog.Handler {
	return priorityHandler{h.Handler.WithGroup(name), h.lines}
}

// prioritizedLines writes lines with the priority of the record that is being handled.
type prioritizedLines struct {
	mu       sync.Mutex
	priority journal.Priority
	to       io.Writer
}

// Write implements io.Writer. A handler calls it once for each record.
func (l *prioritizedLines) Write(line []byte) (int, error) {
	if _, err := fmt.Fprintf(l.to, "<%d>%s", l.priority, line); err != nil {
		return 0, err
	}
	return len(line), nil
}
