package bfd

import (
	"net/netip"
	"testing"

	wire "github.com/osrg/gobgp/v4/pkg/packet/bfd"
)

func TestRecipient(t *testing.T) {
	const own, other = 1, 2
	source := netip.MustParseAddr("192.0.2.11")
	down, up := machine{own: own, state: wire.StateDown}, machine{own: own, state: wire.StateUp}
	resuming := machine{own: own, state: wire.StateDown, resumable: true}
	alone, shared := hostFacts{source: source}, hostFacts{source: source, hasDaemon: true}
	for name, tt := range map[string]struct {
		machine       machine
		host          hostFacts
		hops, ttl     int
		discriminator uint32
		want          recipient
	}{
		"single hop":                   {up, shared, 0, 255, own, agent},
		"single hop, routed":           {up, alone, 0, 254, own, discard},
		"multihop, low TTL":            {up, alone, 2, 63, own, agent},
		"multihop, first packet":       {down, shared, 2, 63, 0, agent},
		"multihop, reset from nearby":  {up, alone, 2, 254, 0, agent},
		"multihop, reset from afar":    {up, alone, 2, 63, 0, discard},
		"another local address":        {up, hostFacts{source: source.Next()}, 0, 255, 0, discard},
		"a daemon's session":           {up, shared, 0, 255, other, daemon},
		"restart, a daemon's session":  {resuming, shared, 0, 255, other, daemon},
		"restart, the agent's session": {resuming, shared, 0, 255, newDiscriminator(), agent},
		"restart, without a daemon":    {resuming, alone, 0, 255, other, agent},
	} {
		d := datagram{BFDHeader: wire.BFDHeader{YourDiscriminator: tt.discriminator}, to: source, ttl: tt.ttl}
		if got := tt.machine.recipientOf(d, tt.hops, func() hostFacts { return tt.host }); got != tt.want {
			t.Errorf("%s: got recipient %d, want %d", name, got, tt.want)
		}
	}
}
