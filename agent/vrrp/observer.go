package vrrp

import (
	"context"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
)

// ObservedAdvert is an advert that an Observer captured.
type ObservedAdvert struct {
	Packet
	Source, Destination netip.Addr
	Checksum            Checksum
	// Sent is set if this host sent the advert.
	Sent bool
}

// Observer captures the adverts that any program sends or receives on an interface.
type Observer struct{ capture *socket.Capture }

// Observe starts a passive capture on an interface. It needs CAP_NET_RAW and joins no multicast group.
func Observe(iface string) (*Observer, error) {
	capture, err := socket.OpenCapture(iface)
	if err != nil {
		return nil, err
	}
	return &Observer{capture}, nil
}

// Next returns the next valid advert of either version, or the context's error.
func (o *Observer) Next(ctx context.Context) (ObservedAdvert, error) {
	for {
		datagram, sent, err := o.capture.Next(ctx)
		if err != nil {
			return ObservedAdvert{}, err
		}
		if a, ok := advertOf(datagram); ok {
			a.Sent = sent
			return a, nil
		}
	}
}

// Close stops the capture.
func (o *Observer) Close() error { return o.capture.Close() }

// advertOf parses a datagram with an advert of either version.
func advertOf(b []byte) (a ObservedAdvert, ok bool) {
	d, reason := packet.ParseDatagram(b)
	if reason != packet.Accepted || len(d.Message) == 0 {
		return ObservedAdvert{}, false
	}

	version := d.Message[0] >> 4
	p, checksum, reason := packet.ParseInto(d.Message, version, d.Source, d.Destination, true, nil)
	a = ObservedAdvert{Packet: exportPacket(p), Source: d.Source, Destination: d.Destination, Checksum: Checksum(checksum)}
	return a, reason == packet.Accepted
}
