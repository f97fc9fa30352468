package vrrp

import (
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"
)

func TestExportedPacket_RoundTrips(t *testing.T) {
	t.Parallel()
	source, group := addr("192.0.2.11"), addr("224.0.0.18")
	want := Packet{
		Version: Version2, VirtualRouterID: 51, Priority: 150, Interval: second, Addresses: []netip.Addr{addr("192.0.2.100")},
		Authentication: Authentication{Type: AuthenticationPassword, Data: [8]byte{'x'}},
	}
	message := want.AppendTo(nil, source, group, ChecksumMessage)
	if got, checksum, drop := Parse(message, Version2, source, group); !reflect.DeepEqual(got, want) || checksum != ChecksumMessage || drop != "" {
		t.Errorf("parsed %+v with checksum %d and drop reason %q, want %+v", got, checksum, drop, want)
	}
	if _, _, drop := Parse(message, Version3, source, group); drop != DropVersion {
		t.Errorf("drop reason %q, want %q", drop, DropVersion)
	}
}

func TestExportedMachine_ReturnsEveryAction(t *testing.T) {
	t.Parallel()
	m, peer := NewMachine(Parameters(own(100))), addr("192.0.2.200")
	for i, step := range []struct {
		event Event
		want  []Action
	}{
		{Configure{Parameters(own(255))}, nil},
		{Startup{}, []Action{SendAdvert{255}, Acquire{}}},
		{Advert{peer, 1, second}, []Action{SendAdvert{255}, Announce{}}},
		{Shutdown{}, []Action{SendAdvert{0}, Release{}}},
		{Startup{}, []Action{SendAdvert{255}, Acquire{}}},
		{Advert{peer, 255, second}, []Action{SendAdvert{255}, ReleaseAfterTakeover{}}},
	} {
		m = RestoreMachine(m.Snapshot())
		if got := m.Step(time.Duration(i)*second, step.event); !slices.Equal(got, step.want) {
			t.Errorf("step %d: got %#v, want %#v", i, got, step.want)
		}
	}
}
