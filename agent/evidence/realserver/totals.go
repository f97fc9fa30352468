package realserver

import (
	"math"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// The director may see only the clients' packets, but their number shows how far a connection has come.

const (
	// totalsLag is how old the kernel's totals can be.
	totalsLag = 2200 * time.Millisecond

	// A client that waits has sent at least two packets fewer than one that is done: the acknowledgment of the response, and its FIN.
	// One that has a response and stays lacks only the FIN, and one that has given up lacks only the acknowledgment.
	missingIfOpen, missingIfDrained = 1.5, 0.5
	// leastIfDone is what a client that is done has sent. Some also acknowledge the server's FIN separately, depending on their timing.
	leastIfDone = 5
	// A refused client has sent only its SYN.
	sentIfRefused = 1.5
)

// totals are the kernel's counters of a server and of its service.
type totals struct{ server, service ipvs.Counts }

// packets has the average for a client of a pile, and for one of the other servers. The zero value shows nothing.
type packets struct{ sent, usual float64 }

// since assumes that the server's clients outside the pile are like those of the other servers.
func (now totals) since(before totals, pileSize uint32) packets {
	growth := func(is, was ipvs.Counts) (connections, packets float64) {
		return float64(is.Connections) - float64(was.Connections), float64(is.IncomingPackets) - float64(was.IncomingPackets)
	}
	connections, sent := growth(now.server, before.server)
	allConnections, allSent := growth(now.service, before.service)

	size := float64(pileSize)
	if connections < size || allConnections <= connections {
		return packets{}
	}

	usual := (allSent - sent) / (allConnections - connections)
	return packets{sent: (sent - (connections-size)*usual) / size, usual: usual}
}

// showResponses reports whether clients that stay have sent about as much as those of the other servers, which may then be finishing theirs
// only because they fail at once.
func (p packets) showResponses() bool {
	const noise = 0.1
	withoutSeparateAcks := max(min(p.usual, leastIfDone), math.Floor(p.usual+noise))
	return p.usual > 0 && withoutSeparateAcks-p.sent < missingIfOpen
}

func (p packets) endedWithResponses() bool { return p.usual > 0 && p.usual-p.sent < missingIfDrained }

func (p packets) showRefusals() bool { return p.usual > 0 && p.sent < sentIfRefused }
