package main

import (
	"log/slog"
	"strings"
	"testing"
)

func TestOnlyAnUnpatchedAgentWarns(t *testing.T) {
	t.Parallel()
	for toolchain, want := range map[string]int{
		"go1.26.8": 1, "go1.26.8 (Red Hat 1.26.8-1)": 1,
		"go1.99.0": 0, "go1.99.0 (Red Hat 1.99.0-1)": 0, "go1.99.0-X:nodwarf5": 0,
	} {
		var log strings.Builder
		warnIfUnpatched(slog.New(slog.NewTextHandler(&log, nil)), toolchain)
		if got := strings.Count(log.String(), "level=WARN"); got != want {
			t.Errorf("%s: %d warnings, want %d:\n%s", toolchain, got, want, &log)
		}
	}
}
