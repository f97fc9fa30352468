package view

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFrameFitsTheTerminal(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		text string
		rows int
		want []string
	}{
		"it fits":      {"one\ntwo\n", 3, []string{"one", "two"}},
		"many lines":   {"1\n2\n3\n4\n5\n", 4, []string{"1", "2", "… and 3 more lines"}},
		"no room":      {"one\ntwo\n", 1, []string{"… and 2 more lines"}},
		"unknown size": {"one\ntwo", 0, []string{"one", "two"}},
	} {
		want := "\x1b[H" + strings.Join(tt.want, "\x1b[K\r\n") + "\x1b[K\r\n\x1b[J"
		if diff := cmp.Diff(want, redraw(tt.text, tt.rows)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
	err := Watch(t.Context(), &strings.Builder{}, func(Screen) error { return nil })
	if err == nil || !strings.Contains(err.Error(), "lvs-agent events") {
		t.Errorf("without a terminal: %v", err)
	}
}
