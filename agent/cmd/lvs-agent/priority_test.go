package main

import (
	"io"
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestJournalReceivesPriorities(t *testing.T) {
	t.Parallel()
	var got strings.Builder
	log := slog.New(newPriorityHandler(&got, func(w io.Writer) slog.Handler {
		return slog.NewTextHandler(w, &slog.HandlerOptions{Level: slog.LevelDebug, ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
			if a.Key == slog.TimeKey {
				return slog.Attr{}
			}
			return a
		}})
	}))
	about := log.With("instance", "web")
	log.Debug("one")
	about.Info("two")
	about.WithGroup("of").Warn("three", "interface", "eth0")
	log.Error("four")
	want := `<7>level=DEBUG msg=one
<6>level=INFO msg=two instance=web
<4>level=WARN msg=three instance=web of.interface=eth0
<3>level=ERROR msg=four
`
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
}
