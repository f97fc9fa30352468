package migration

import (
	"strings"
	"testing"
)

func TestConfigIDIsReadInEverySpelling(t *testing.T) {
	for line, want := range map[string]string{
		"-n -i main": "main", "-imain": "main", "-nli main": "main", "--config-id main": "main", "--config-id=main": "main",
		"-i": "", "-f/etc/main.conf --pid x -I": "",
	} {
		if got := configID(strings.Fields("keepalived " + line)); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}
