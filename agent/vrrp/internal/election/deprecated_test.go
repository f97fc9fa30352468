package election

import "testing"

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	before := m.Aside()
	m.Step(at, Failover{})
	if before || !m.Aside() || m.Remember() != m.Snapshot() {
		t.Errorf("Aside changed from %t to %t, and Remember returned %+v", before, m.Aside(), m.Remember())
	}
}
