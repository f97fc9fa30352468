//go:build (amd64 || arm64) && !portable

package rawsys

import "testing"

func TestReceiveFrom_DoesNotAllocate(t *testing.T) {
	d, buffer := loopback(t, "127.0.0.1"), make([]byte, 100)

	allocations := testing.AllocsPerRun(10, func() {
		if err := d.Send(); err != nil {
			t.Fatal(err)
		}
		if _, _, err := ReceiveFrom(d.FD, buffer); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations for each datagram", allocations)
	}
}
