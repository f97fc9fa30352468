package ipvs

import (
	"net/netip"
	"reflect"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestRead_ReturnsTheSameMapsForUnchangedDestinations(t *testing.T) {
	t.Parallel()
	row := func(last byte, weight, active uint32) destinationRow {
		return destinationRow{
			server:      netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, last}), 80),
			destination: Destination{Weight: weight},
			stats:       DestinationStats{Connections: Connections{Active: active}},
		}
	}
	last := []destinationRow{row(1, 1, 0), row(2, 2, 0)}
	for name, c := range map[string]struct {
		rows                        []destinationRow
		sameDestinations, sameStats bool
	}{
		"as before":          {rows: last, sameDestinations: true, sameStats: true},
		"another weight":     {rows: []destinationRow{row(1, 1, 0), row(2, 3, 0)}, sameStats: true},
		"another connection": {rows: []destinationRow{row(1, 1, 0), row(2, 2, 1)}, sameDestinations: true},
		"one less":           {rows: []destinationRow{row(1, 1, 0)}},
		"one more":           {rows: []destinationRow{row(1, 1, 0), row(2, 2, 0), row(3, 3, 0)}},
		"another one":        {rows: []destinationRow{row(1, 1, 0), row(3, 2, 0)}},
		"one twice":          {rows: []destinationRow{row(1, 1, 0), row(1, 1, 0)}}, // the list changed while it was read
		"none left":          {},
	} {
		before := destinations{}.updated(last)
		got := before.updated(c.rows)
		want := destinations{}.updated(c.rows)
		sameAddress := cmp.Comparer(func(a, b netip.AddrPort) bool { return a == b })
		if diff := cmp.Diff(want.destinations, got.destinations, sameAddress) + cmp.Diff(want.stats, got.stats, sameAddress); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if same := sameMap(before.destinations, got.destinations); same != c.sameDestinations {
			t.Errorf("%s: the same destinations: %t, want %t", name, same, c.sameDestinations)
		}
		if same := sameMap(before.stats, got.stats); same != c.sameStats {
			t.Errorf("%s: the same statistics: %t, want %t", name, same, c.sameStats)
		}
		if len(before.destinations) != len(last) || len(before.stats) != len(last) {
			t.Errorf("%s: what was read before was written to", name)
		}
	}
	empty := destinations{}.updated(nil)
	if empty.destinations == nil || empty.stats == nil {
		t.Error("a service without destinations has none to write to")
	}
}

func sameMap(a, b any) bool {
	return reflect.ValueOf(a).UnsafePointer() == reflect.ValueOf(b).UnsafePointer()
}

// A table of ten thousand is read every half minute.
func TestRead_OfAnUnchangedTableMakesLittleGarbage(t *testing.T) {
	message := destinationMessage(netip.MustParseAddrPort("192.0.2.21:80"), Destination{Forwarding: DirectRouting, Weight: 1})
	var rows []destinationRow
	read := destinations{}
	if n := testing.AllocsPerRun(100, func() {
		rows = rows[:0]
		for range 10 {
			server, is, counted, err := decodeDestination(message, IPv4)
			if err != nil {
				t.Error(err)
			}
			rows = append(rows, destinationRow{server, is, counted})
		}
		read = read.updated(rows)
	}); n > 0 {
		t.Errorf("%v allocations, want none", n)
	}
	if !slices.Equal(read.rows, rows) {
		t.Error("the rows are not what was read")
	}
}
