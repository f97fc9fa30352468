package spec

import (
	"net/netip"
	"time"
)

// Limits of a WitnessRequest.
const (
	MaxWitnessEndpoints = 100
	MaxHandshakes       = 16
	// HandshakeTimeout is how long a witness waits for the response to a SYN. It sends the SYN three times.
	HandshakeTimeout = 500 * time.Millisecond
)

// WitnessRequest asks a director to connect to VIPs that another one holds, as a client would.
type WitnessRequest struct {
	Endpoints []netip.AddrPort
	// Handshakes is how many are made with each endpoint, one after another.
	Handshakes int
}

// WitnessReport is the response to a WitnessRequest.
type WitnessReport struct {
	Results map[netip.AddrPort]Handshakes `json:"results" doc:"by endpoint"`
}

// Handshakes is the result of a series of TCP handshakes, which stops at the first failure.
type Handshakes struct {
	Outcome  HandshakeOutcome `json:"outcome" enum:"answered,refused,silent,unusable" doc:"of the last handshake; unusable if this director cannot be a witness for the endpoint"`
	Answered int              `json:"answered" doc:"number of handshakes that got a SYN-ACK"`
	Client   netip.AddrPort   `json:"client,omitzero" doc:"source of the handshakes"`
	Reason   string           `json:"reason,omitempty" doc:"why it is unusable"`
	OneWay   bool             `json:"one_way,omitempty" doc:"a nat server responded directly, so the return path of routed clients was not tested"`
}

// HandshakeOutcome is how a handshake ended.
type HandshakeOutcome string

// The outcomes of a handshake.
const (
	HandshakeAnswered HandshakeOutcome = "answered"
	HandshakeRefused  HandshakeOutcome = "refused"
	HandshakeSilent   HandshakeOutcome = "silent"
	HandshakeUnusable HandshakeOutcome = "unusable"
)

// Unusable returns the result of a witness that cannot determine whether clients reach an endpoint.
func Unusable(reason string) Handshakes {
	return Handshakes{Outcome: HandshakeUnusable, Reason: reason}
}

// The reasons in the Path of a virtual server or a VRRP instance.
const (
	// ReasonWitnessed means that another director connects as a client would.
	ReasonWitnessed = "witnessed"
	// ReasonUnverified means that no witness has succeeded, which is not an alarm.
	ReasonUnverified = "unverified"
	// ReasonPathFails and ReasonPathLossy mean that all or some of a witness's connections fail.
	ReasonPathFails = "path_fails"
	ReasonPathLossy = "path_lossy"
	// ReasonIntercepted means that something other than IPVS responds on the endpoint of a virtual server.
	ReasonIntercepted = "intercepted"
)
