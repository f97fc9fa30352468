package drift

import (
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestFailure_IsLoggedWhenItAppearsChangesAndClears(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	withoutTime := func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}
	f := Failure{
		Log:    slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{ReplaceAttr: withoutTime})),
		Begins: "it fails", Ends: "it works again",
	}
	for _, text := range []string{"", "no kernel", "no kernel", "no permission", "", "", "no kernel"} {
		var err error
		if text != "" {
			err = errors.New(text)
		}
		f.Set(err)
		if !errors.Is(f.Err(), err) {
			t.Errorf("the failure is %v, want %v", f.Err(), err)
		}
	}
	want := `level=ERROR msg="it fails" error="no kernel"
level=ERROR msg="it fails" error="no permission"
level=INFO msg="it works again"
level=ERROR msg="it fails" error="no kernel"
`
	if diff := cmp.Diff(want, log.String()); diff != "" {
		t.Errorf("log (-want +got):\n%s", diff)
	}
}
