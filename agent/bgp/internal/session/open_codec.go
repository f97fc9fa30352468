package session

import (
	"encoding/binary"
	"slices"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
	"golang.org/x/crypto/cryptobyte"
)

const (
	// openFixedLength is the size of the fields that precede the length of the optional parameters.
	openFixedLength = 9
	// extendedParameters, as the type of the first parameter, selects two-octet lengths (RFC 9072).
	extendedParameters = 255
)

var errMalformedOpen error = &Notification{Code: bgp.BGP_ERROR_OPEN_MESSAGE_ERROR, Detail: "an optional parameter has an invalid length"}

// extendedMarker is the first parameter of a decoded message that had the format of RFC 9072.
var extendedMarker bgp.OptionParameterInterface = &bgp.OptionParameterUnknown{ParamType: extendedParameters}

// EncodeOpen returns the director's OPEN message in the format of the router's, which may be nil. FRR with
// extended-optional-parameters accepts only the extended format, and routers without RFC 9072 only the original one.
func (c Config) EncodeOpen(theirs *bgp.BGPOpen) ([]byte, error) {
	open, err := c.Open()
	if err != nil {
		return nil, err
	}
	data, err := open.Serialize()
	if err != nil || theirs == nil || !slices.Contains(theirs.OptParams, extendedMarker) {
		return data, err
	}

	// The message has one parameter. Its value follows the total length, its type and its length.
	const fixed, markerLength = bgp.BGP_HEADER_LENGTH + openFixedLength, 16
	b := cryptobyte.NewBuilder(append(slices.Clone(data[:fixed]), extendedParameters, extendedParameters))
	b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) {
		b.AddUint8(bgp.BGP_OPT_CAPABILITY)
		b.AddUint16LengthPrefixed(func(b *cryptobyte.Builder) { b.AddBytes(data[fixed+3:]) })
	})

	extended, err := b.Bytes()
	if err == nil {
		binary.BigEndian.PutUint16(extended[markerLength:], uint16(len(extended)))
	}
	return extended, err
}

// decodeOpen decodes the body of an OPEN message, which must be longer than openFixedLength. The library's decoder lacks
// RFC 9072, and rejects some encodings of capabilities that this speaker must ignore (RFC 5492 §3).
func decodeOpen(body []byte) (*bgp.BGPOpen, error) {
	open := new(bgp.BGPOpen)
	if err := open.DecodeFromBytes(append(slices.Clone(body[:openFixedLength]), 0)); err != nil {
		return nil, err
	}

	rest := cryptobyte.String(body[openFixedLength:])
	readValue := (*cryptobyte.String).ReadUint8LengthPrefixed
	hasParameters := len(rest) > 1 && rest[0] != 0
	if hasParameters && rest[1] == extendedParameters {
		rest = rest[2:]
		readValue = (*cryptobyte.String).ReadUint16LengthPrefixed
		open.OptParams = append(open.OptParams, extendedMarker)
	}

	var parameters cryptobyte.String
	if !readValue(&rest, &parameters) {
		return nil, errMalformedOpen
	}

	for !parameters.Empty() {
		var kind uint8
		var value cryptobyte.String
		if !parameters.ReadUint8(&kind) || !readValue(&parameters, &value) {
			return nil, errMalformedOpen
		}
		if kind != bgp.BGP_OPT_CAPABILITY {
			continue
		}

		used, err := decodeCapabilities(value)
		if err != nil {
			return nil, err
		}
		open.OptParams = append(open.OptParams, bgp.NewOptionParameterCapability(used))
	}
	return open, nil
}

// decodeCapabilities returns the capabilities that Negotiate uses, and skips the others.
func decodeCapabilities(data cryptobyte.String) (used []bgp.ParameterCapabilityInterface, err error) {
	for !data.Empty() {
		start := data
		var code uint8
		var value cryptobyte.String
		if !data.ReadUint8(&code) || !data.ReadUint8LengthPrefixed(&value) {
			return nil, errMalformedOpen
		}

		switch bgp.BGPCapabilityCode(code) {
		case bgp.BGP_CAP_MULTIPROTOCOL, bgp.BGP_CAP_FOUR_OCTET_AS_NUMBER, bgp.BGP_CAP_EXTENDED_MESSAGE:
			capability, err := bgp.DecodeCapability(start[:len(start)-len(data)])
			if err != nil {
				return nil, err
			}
			used = append(used, capability)
		}
	}
	return used, nil
}
