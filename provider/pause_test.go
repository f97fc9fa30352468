package provider

import (
	"testing"
	"time"
)

// patient returns the workspace with a provider whose wait for other resources outlasts a stall of the test host. That costs no
// time if the awaited resource comes.
func (w workspace) patient() workspace {
	w.pause = 20 * time.Second
	return w
}

// withOwnPause runs real Terraform with a provider in this process, because only that can have another pause.
func (w workspace) withOwnPause(t *testing.T, arguments []string) (output string, exitCode int) {
	t.Helper()
	server, err := factory(func(p *lvsProvider) { p.planPause = w.pause })()
	if err != nil {
		t.Fatal(err)
	}

	w.pause = 0
	return w.attached(t, server, arguments...)
}

// planDespiteStalls runs a plan whose warnings a test compares. A warning costs the whole wait, so if one is expected, the long wait is
// used only after the default has given another result.
func (w workspace) planDespiteStalls(t *testing.T, arguments []string, isExpected func(output string) bool) string {
	t.Helper()
	if expectsSilence := isExpected(""); !expectsSilence {
		if output := w.must(t, arguments...); isExpected(output) {
			return output
		}
	}
	return w.patient().must(t, arguments...)
}
