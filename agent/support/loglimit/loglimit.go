// Package loglimit keeps repeated log lines from filling a disk. It counts them and logs the count.
//
// It depends only on slog.
package loglimit

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"
)

const (
	// window is the period for which lines are counted.
	window = 10 * time.Second
	// sameLines is how often the same line, with the same attributes, is written in a window.
	sameLines = 5
	// sameMessages is how often the same message is written with any attributes, for each caller. It is enough to name
	// thousands of failing servers.
	sameMessages = 2000
	// maxLines bounds memory use. Further distinct lines in a window are not recognized as repeats.
	maxLines = 10_000
)

// Exempt is the key of an attribute that exempts a line, because an audit must be complete.
const Exempt = "audit"

// callerKey is the key of the attribute that names who has caused a line. One caller's lines never suppress another's.
const callerKey = "caller"

// omittedMessage is the message with the number of omitted lines.
const omittedMessage = "suppressed repeated log lines"

// Handler limits repeated records at level Info and above. Debug records always pass, because the operator enabled them explicitly.
type Handler struct {
	next   slog.Handler
	bound  string // the attributes and groups from WithAttrs and WithGroup, as text
	counts *lineCounts
}

// NewHandler returns a Handler that passes records on to next.
func NewHandler(next slog.Handler) *Handler { return &Handler{next: next, counts: &lineCounts{}} }

// Enabled implements slog.Handler.
func (h *Handler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.next.Enabled(ctx, level)
}

// WithAttrs implements slog.Handler.
func (h *Handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	c := *h
	c.next = h.next.WithAttrs(attrs)
	for _, a := range attrs {
		c.bound += a.String() + "\n"
	}
	return &c
}

// WithGroup implements slog.Handler.
func (h *Handler) WithGroup(name string) slog.Handler {
	c := *h
	c.next = h.next.WithGroup(name)
	c.bound += name + "\n"
	return &c
}

// Handle implements slog.Handler.
func (h *Handler) Handle(ctx context.Context, r slog.Record) error {
	if r.Level < slog.LevelInfo || isExempt(r) {
		return h.next.Handle(ctx, r)
	}

	var line strings.Builder
	origin := lineOrigin{message: r.Message}
	line.WriteString(r.Message + "\n" + h.bound)
	r.Attrs(func(a slog.Attr) bool {
		line.WriteString(a.String() + "\n")
		if a.Key == callerKey {
			origin.caller = a.Value.String()
		}
		return true
	})

	report := func(lines int) { h.reportOmission(r.Level, r.Message, lines) }
	if !h.counts.count(origin, line.String(), report) {
		return nil
	}
	return h.next.Handle(ctx, r)
}

func isExempt(r slog.Record) (exempt bool) {
	r.Attrs(func(a slog.Attr) bool {
		exempt = a.Key == Exempt
		return !exempt
	})
	return exempt
}

// reportOmission logs how many lines with a message were omitted.
func (h *Handler) reportOmission(level slog.Level, message string, n int) {
	r := slog.NewRecord(time.Now(), level, omittedMessage, 0)
	r.AddAttrs(slog.String("message", message), slog.Int("lines", n), slog.Duration("within", window))
	_ = h.next.Handle(context.Background(), r) // there is nowhere to report a logging error
}

// lineOrigin is a message, and the caller that has caused it or "".
type lineOrigin struct{ message, caller string }

// lineCounts counts the lines of one window. The first line after its end starts the next window. omitted is non-nil
// exactly while a timer is pending that will report it. mu guards all fields.
type lineCounts struct {
	mu    sync.Mutex
	since time.Time
	// lines counts each line. messages counts the written lines by origin.
	lines    map[string]int
	messages map[lineOrigin]int
	omitted  map[string]*omission
}

// omission counts the omitted lines of one message.
type omission struct {
	lines  int
	report func(lines int)
}

// count counts a line and reports whether to write it. After the first omitted line of a message, it calls report at
// the end of the window.
func (s *lineCounts) count(origin lineOrigin, line string, report func(lines int)) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if now := time.Now(); now.Sub(s.since) >= window {
		s.since = now
		s.lines = map[string]int{}
		s.messages = map[lineOrigin]int{}
	}

	canTrack := len(s.lines) < maxLines || s.lines[line] > 0
	if canTrack {
		s.lines[line]++
	}
	if s.lines[line] <= sameLines && s.messages[origin] < sameMessages {
		s.messages[origin]++
		return true
	}

	if s.omitted == nil {
		s.omitted = map[string]*omission{}
		time.AfterFunc(window-time.Since(s.since), s.reportOmitted)
	}
	if s.omitted[origin.message] == nil {
		s.omitted[origin.message] = &omission{report: report}
	}
	s.omitted[origin.message].lines++
	return false
}

// reportOmitted reports all omissions of the window.
func (s *lineCounts) reportOmitted() {
	s.mu.Lock()
	out := s.omitted
	s.omitted = nil
	s.mu.Unlock()

	for _, l := range out {
		l.report(l.lines)
	}
}
