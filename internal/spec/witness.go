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
	// UDP replaces the handshakes with the query of the tracker that probes the same port.
	UDP bool
	// Control repeats each failed probe with the active router's own address.
	Control bool
}

// WitnessReport is the response to a WitnessRequest.
type WitnessReport struct {
	Results  map[netip.AddrPort]Handshakes `json:"results" doc:"by endpoint"`
	UDP      bool                          `json:"udp,omitempty" doc:"the results are those of UDP queries"`
	Adverts  map[string]uint64             `json:"adverts,omitempty" doc:"adverts_received of the endpoints' VRRP instances in which this director is a backup"`
	Segments Segments                      `json:"segments,omitzero" doc:"of the TCP connection that carries this response"`
}

// Segments counts what one end of a TCP connection has sent.
type Segments struct {
	Sent uint64 `json:"sent" doc:"segments with data, including retransmissions"`
	Lost uint64 `json:"lost" doc:"retransmissions that were necessary"`
}

// Handshakes is the result of a series of TCP handshakes, which stops at the first failure, or of one UDP query.
type Handshakes struct {
	Outcome  HandshakeOutcome `json:"outcome" enum:"answered,refused,silent,unusable" doc:"of the last handshake; unusable if this director cannot be a witness for the endpoint"`
	Answered int              `json:"answered" doc:"number of handshakes that got a SYN-ACK"`
	Client   netip.AddrPort   `json:"client,omitzero" doc:"source of the handshakes"`
	Reason   string           `json:"reason,omitempty" doc:"why it is unusable, or what has refused a query"`
	OneWay   bool             `json:"one_way,omitempty" doc:"a nat server responded directly, so the return path of routed clients was not tested"`

	WrongSource netip.Addr       `json:"wrong_source,omitzero" doc:"the address other than the VIP from which a UDP response came; clients ignore it, so the outcome is silent"`
	Worked      bool             `json:"worked,omitempty" doc:"with control: this director has seen the endpoint work before, as its holder or as a witness"`
	Control     HandshakeOutcome `json:"control,omitempty" enum:"answered,refused,silent,unusable" doc:"outcome of the same probe to the active router's own address"`
	ControlPort uint16           `json:"control_port,omitempty" doc:"source port of that probe"`
	Isolated    bool             `json:"isolated,omitempty" doc:"this director gets neither adverts nor a response from the active router's own address, or has never reached its router, so its own link may be at fault"`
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
	// ReasonWitnessIsolated means that no IP packet passes between the holder and its witness. Either one may be at fault.
	ReasonWitnessIsolated = "witness_isolated"
	// ReasonVIPRefuses means that one VIP has never accepted a connection, while another one does. It leaves the verdict of the
	// path as it is, because the other directors probably have the same mistake, and a move would not help.
	ReasonVIPRefuses = "vip_refuses"
	// ReasonIntercepted means that something other than IPVS responds on the endpoint of a virtual server.
	ReasonIntercepted = "intercepted"
	// ReasonWrongSource means that a UDP service responds from another address than the VIP.
	ReasonWrongSource = "wrong_source"
)
