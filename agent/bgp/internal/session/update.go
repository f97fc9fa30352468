package session

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
)

// Routes are the VIPs that a router should have. A map is never modified once a session has it.
type Routes map[netip.Addr]Attributes

// Attributes are the properties of a route.
type Attributes struct {
	Communities []uint32
	// LastResort makes routers prefer every other director.
	LastResort bool
}

func (a Attributes) equal(other Attributes) bool {
	return a.LastResort == other.LastResort && slices.Equal(a.Communities, other.Communities)
}

const (
	// lastResortPrepends is how many extra copies of the local AS a last resort has in its path.
	lastResortPrepends = 3
	defaultLocalPref   = 100
	// prefixesPerUpdate IPv6 host routes fit into a message, unless they have over a hundred communities.
	prefixesPerUpdate = 200
)

// encoder builds the UPDATE messages of a session.
type encoder struct {
	Config
	Terms
}

// updates returns the messages that take a router from one set of routes to another. With resend, they include the
// unchanged routes. Withdrawals come first, so that replacing a VIP stays within the router's prefix limit.
func (e encoder) updates(from, to Routes, resend bool) (data []byte) {
	var withdrawn []netip.Addr
	for vip := range from {
		if _, stays := to[vip]; !stays {
			withdrawn = append(withdrawn, vip)
		}
	}
	data = e.pack(data, withdrawn, prefixesPerUpdate, e.withdrawal)

	byAttributes := map[string][]netip.Addr{}
	for vip, a := range to {
		if was, sent := from[vip]; resend || !sent || !was.equal(a) {
			key := fmt.Sprint(a)
			byAttributes[key] = append(byAttributes[key], vip)
		}
	}

	for _, key := range slices.Sorted(maps.Keys(byAttributes)) {
		vips := byAttributes[key]
		data = e.pack(data, vips, prefixesPerUpdate, func(prefixes []bgp.PathNLRI) (*bgp.BGPMessage, error) {
			return e.announcement(prefixes, to[vips[0]])
		})
	}
	return data
}

// builder returns an UPDATE message for some prefixes.
type builder func([]bgp.PathNLRI) (*bgp.BGPMessage, error)

// pack appends messages with up to size VIPs each, or fewer if they do not fit. It skips a route that fits into no
// message (RFC 4271 §9.2), because closing the session would withdraw all the others.
func (e encoder) pack(data []byte, vips []netip.Addr, size int, build builder) []byte {
	slices.SortFunc(vips, netip.Addr.Compare)
	for chunk := range slices.Chunk(vips, size) {
		switch message, err := e.encode(chunk, build); {
		case err == nil:
			data = append(data, message...)
		case len(chunk) > 1:
			data = e.pack(data, chunk, len(chunk)/2, build)
		default:
			e.Log.Error("a route does not fit into a BGP message: remove some of its communities", "address", chunk[0], "error", err)
		}
	}
	return data
}

func (e encoder) encode(vips []netip.Addr, build builder) ([]byte, error) {
	prefixes := make([]bgp.PathNLRI, len(vips))
	for i, vip := range vips {
		prefix, err := bgp.NewIPAddrPrefix(netip.PrefixFrom(vip, vip.BitLen()))
		if err != nil {
			return nil, err
		}
		prefixes[i].NLRI = prefix
	}

	message, err := build(prefixes)
	if err != nil {
		return nil, err
	}
	return message.Serialize(&bgp.MarshallingOption{ExtendedMessage: e.extendedMessages})
}

func (e encoder) withdrawal(prefixes []bgp.PathNLRI) (*bgp.BGPMessage, error) {
	if e.Peer.Address.Is4() {
		return bgp.NewBGPUpdateMessage(prefixes, nil, nil), nil
	}

	unreachable, err := bgp.NewPathAttributeMpUnreachNLRI(e.family(), prefixes)
	if err != nil {
		return nil, err
	}
	return bgp.NewBGPUpdateMessage(nil, []bgp.PathAttributeInterface{unreachable}, nil), nil
}

func (e encoder) announcement(prefixes []bgp.PathNLRI, a Attributes) (*bgp.BGPMessage, error) {
	attributes := append(e.preference(a.LastResort), bgp.NewPathAttributeOrigin(bgp.BGP_ORIGIN_ATTR_TYPE_IGP))
	if len(a.Communities) > 0 {
		attributes = append(attributes, bgp.NewPathAttributeCommunities(a.Communities))
	}

	var nextHop bgp.PathAttributeInterface
	var err error
	if e.Peer.Address.Is4() {
		nextHop, err = bgp.NewPathAttributeNextHop(e.NextHop)
	} else {
		nextHop, err = bgp.NewPathAttributeMpReachNLRI(e.family(), prefixes, e.NextHop)
		prefixes = nil
	}
	if err != nil {
		return nil, err
	}

	attributes = append(attributes, nextHop)
	slices.SortFunc(attributes, func(a, b bgp.PathAttributeInterface) int { return int(a.GetType()) - int(b.GetType()) })
	return bgp.NewBGPUpdateMessage(nil, attributes, prefixes), nil
}

// preference returns the attributes by which routers rank directors: the AS path in eBGP, and the local preference in
// iBGP, where the local AS in the path would be a loop.
func (e encoder) preference(lastResort bool) []bgp.PathAttributeInterface {
	length, localPref := 1, uint32(defaultLocalPref)
	if lastResort {
		length, localPref = 1+lastResortPrepends, 0
	}

	asPath := func(segments ...bgp.AsPathParamInterface) []bgp.PathAttributeInterface {
		return []bgp.PathAttributeInterface{bgp.NewPathAttributeAsPath(segments)}
	}
	if !e.Peer.External() {
		return append(asPath(), bgp.NewPathAttributeLocalPref(localPref))
	}

	wide := bgp.NewAs4PathParam(bgp.BGP_ASPATH_ATTR_TYPE_SEQ, slices.Repeat([]uint32{uint32(e.Peer.LocalAS)}, length))
	if e.fourOctetAS {
		return asPath(wide)
	}

	narrow := asPath(bgp.NewAsPathParam(bgp.BGP_ASPATH_ATTR_TYPE_SEQ, slices.Repeat([]uint16{e.twoOctetAS()}, length)))
	if int64(e.twoOctetAS()) == e.Peer.LocalAS {
		return narrow
	}
	return append(narrow, bgp.NewPathAttributeAs4Path([]*bgp.As4PathParam{wide})) // RFC 6793 §4.2.2
}
