package monitoringtest

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// repeats maps each cause or situation that CI omits to the one that produces the same verdict and alerts in CI.
var repeats = map[string]string{
	"two directors are active":    splitBrain,
	"a director cannot take over": "no director is active",
	"a director is alone":         "the partner is gone",
	"a real server is dead":       "a service has no servers",
	"drift is not repaired":       "sync has stopped",

	"all servers have weight 0": "all servers are drained",
	"the partner is empty":      "the partner has other servers",
}

func skipRepeat(t *testing.T, name string) {
	t.Helper()
	if original, ok := repeats[name]; ok {
		testmark.Full(t, original)
	}
}
