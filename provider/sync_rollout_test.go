package provider

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"
)

func TestChangeOfConnectionSyncReachesAllDirectorsOrNone(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	w := quickWorkspace(t, "testdata/gateway", providerBlock(directors, `on_unreachable = "warn"`))
	apply := func(port int) string {
		w.write(t, "settings.tf", fmt.Sprintf(`resource "lvs_ipvs_settings" "all" { connection_sync = { interface = "eth0", port = %d } }`, port))
		output, _ := w.terraform(t, "apply", "-auto-approve")
		return strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " ")
	}
	apply(8848)

	// Without traffic, d1 gets a change first.
	for _, step := range []struct {
		name   string
		fault  func(http.ResponseWriter, *http.Request) bool
		output string
		port   int
	}{
		{"its write fails", hangUpOnWrites, "On d2: no response", 8848},
		{"it is skipped", hangUp, "d2 would keep the previous settings", 8848},
		{"it is back", nil, "lvs_ipvs_settings.all: (update|Modifications complete)", 8849},
	} {
		directors["d2"].setFault(step.fault)
		if output := apply(8849); !regexp.MustCompile(step.output).MatchString(output) {
			t.Errorf("%s: the output lacks %q: %s", step.name, step.output, output)
		}
		for name, d := range directors {
			if got := d.store.Desired().IPVSSettings.ConnectionSync.Port; got != step.port {
				t.Errorf("%s: %s has port %d, want %d", step.name, name, got, step.port)
			}
		}
	}
}
