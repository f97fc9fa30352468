package sockdiag

import (
	"encoding/binary"
	"time"

	"github.com/mdlayher/netlink"
)

// infoAttribute is INET_DIAG_INFO, which has a struct tcp_info.
const infoAttribute = 2

// Reception is what has arrived for a socket. It is zero before the end of the handshake, and for a finished socket.
type Reception struct {
	// Segments and DataSegments include those that the socket has rejected.
	Segments, DataSegments uint32
	// Sent is the number of segments in the other direction.
	Sent uint32
	// Quiet is the time since the socket last accepted a segment.
	Quiet time.Duration
	// Unread means that data waits for the process.
	Unread bool
}

func parseReception(reply []byte) Reception {
	const (
		queueAt, attributesAt                                     = 56, 72                // in inet_diag_msg
		lastDataAt, lastACKAt, sentAt, segmentsAt, dataSegmentsAt = 52, 56, 136, 140, 152 // in tcp_info
	)
	number := binary.NativeEndian.Uint32

	decoder, err := netlink.NewAttributeDecoder(reply[min(attributesAt, len(reply)):])
	for err == nil && decoder.Next() {
		if decoder.Type() != infoAttribute {
			continue
		}

		if info := decoder.Bytes(); len(info) >= dataSegmentsAt+4 {
			return Reception{
				Segments:     number(info[segmentsAt:]),
				DataSegments: number(info[dataSegmentsAt:]),
				Sent:         number(info[sentAt:]),
				Quiet:        time.Duration(min(number(info[lastDataAt:]), number(info[lastACKAt:]))) * time.Millisecond,
				Unread:       number(reply[queueAt:]) > 0,
			}
		}
	}
	return Reception{}
}
