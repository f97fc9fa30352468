package ipvs

import (
	"errors"
	"net/netip"
	"testing"
)

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	f, settings := NewFake(), NewFakeSettings()
	d := DestinationKey{MarkKey(1, IPv4), netip.MustParseAddrPort("192.0.2.21:80")}
	table := Table{d.Service: {Options: Options{Scheduler: "rr"}, Destinations: map[netip.AddrPort]Destination{d.Address: {}}}}
	if _, err := f.Apply(t.Context(), Diff(nil, table)); err != nil {
		t.Fatal(err)
	}
	want := DestinationStats{Connections: Connections{Active: 3}, Traffic: Traffic{Total: Counts{IncomingBytes: 5}}}
	f.Connect(d, want.Connections)
	f.Carry(d, want.Traffic)
	if _, stats, err := f.Read(t.Context()); err != nil || stats[d.Service].Destinations[d.Address] != want {
		t.Errorf("read %v, %v, want %v", stats, err, want)
	}
	f.Break(ErrUnavailable)
	settings.Break(ErrUnavailable)
	_, _, errTable := f.Read(t.Context())
	if _, err := settings.Settings(t.Context()); !errors.Is(err, ErrUnavailable) || !errors.Is(errTable, ErrUnavailable) {
		t.Errorf("after Break: %v and %v", errTable, err)
	}
}
