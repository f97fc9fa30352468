package flood

import (
	"log/slog"
	"strings"
	"testing"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	log := slog.New(NewHandler(slog.NewTextHandler(&out, nil)))
	const lines = 1000
	for range lines {
		log.Warn("limited")
		log.Warn("exempted", Exempt, true)
	}
	limited, exempted := strings.Count(out.String(), "limited"), strings.Count(out.String(), "exempted")
	if limited == 0 || limited >= lines || exempted != lines {
		t.Errorf("logged %d limited and %d exempted lines of %d each", limited, exempted, lines)
	}
}
