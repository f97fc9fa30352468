package vrrp

import (
	"context"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/socket"
)

// ObservedAdvert is an advert that an Observer captured.
type ObservedAdvert struct {
	packet.Packet
	Source, Destination netip.Addr
	// PseudoHeader is set if the checksum also covers an IP pseudo-header.
	PseudoHeader bool
	// Sent is set if this host sent the advert.
	Sent bool
}

// Password returns the password of a version 2 advert, or "".
func (a ObservedAdvert) Password() string {
	if a.Authentication.Type != packet.AuthenticationPassword {
		return ""
	}
	return strings.TrimRight(string(a.Authentication.Data[:]), "\x00")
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
		if a, ok := ParseAdvert(datagram); ok {
			a.Sent = sent
			return a, nil
		}
	}
}

// Close stops the capture.
func (o *Observer) Close() error { return o.capture.Close() }

// ParseAdvert parses an IP datagram with an advert of either version.
func ParseAdvert(b []byte) (a ObservedAdvert, ok bool) {
	d, reason := packet.ParseDatagram(b)
	if reason != packet.Accepted || len(d.Message) == 0 {
		return ObservedAdvert{}, false
	}

	version := d.Message[0] >> 4
	p, checksum, reason := packet.Parse(d.Message, version, d.Source, d.Destination, true, nil)
	a = ObservedAdvert{Packet: p, Source: d.Source, Destination: d.Destination, PseudoHeader: checksum == packet.ChecksumPseudoHeader}
	return a, reason == packet.Accepted
}
