package keepalived

import (
	"strings"
	"testing"
)

func TestPossibleRoleCheckWithAGraceGetsAdvice(t *testing.T) {
	t.Parallel()
	const group = "vrrp_sync_group g {\ngroup {\nweb\nother\n}\n}\n"
	other := instanceOf("other", 1, "notify_master /h")

	for text, want := range map[string]bool{
		trackingScript("/x", "notify_master /h"):            true,
		trackingScript("/x", "notify /h"):                   true,
		trackingScript("/x", "") + other + group:            true,
		trackingScript("/x", "") + other:                    false,
		trackingScript("/x", "notify_backup /h"):            false,
		trackingScript("/x\nweight -20", "notify /h"):       false,
		trackingScript("/x\nweight 0 reverse", "notify /h"): false,
		trackingScript(`"killall -0 x"`, "notify /h"):       false,
	} {
		if got := textOf(convertTexts(t, text)); strings.Contains(got, "proves_service = false") != want {
			t.Errorf("want advice: %t, for\n%s\ngot %s", want, text, got)
		}
	}
}
