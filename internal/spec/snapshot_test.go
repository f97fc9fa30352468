package spec

import (
	"bytes"
	"testing"
)

// Without the flag, provider 0.10.0 writes to a backup first even if only the active director can verify the write.
func TestSnapshotReportsThatTheAgentVerifies(t *testing.T) {
	t.Parallel()
	data, err := Encode(NewSnapshot(Desired{}, Status{}))
	if err != nil || !bytes.Contains(data, []byte(`"verifies":true`)) {
		t.Errorf("got %s, %v", data, err)
	}
}
