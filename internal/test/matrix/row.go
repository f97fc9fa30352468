// Package matrix checks that the defaults are never worse than plain IPVS. It draws rows that combine a service, its clients, a
// host and an event, and judges what the clients got with the defaults and with recommended = false. It does no I/O, and does not
// know how the product decides: package site runs the rows.
package matrix

import (
	"fmt"
	"slices"
	"strings"
)

// Value is one choice in a row. No two dimensions share a value, so it needs no label.
type Value string

// Forwarding methods.
const (
	DR        Value = "dr"
	NAT       Value = "nat"
	SourceNAT Value = "snat"
)

// Address families.
const (
	IPv4 Value = "ipv4"
	IPv6 Value = "ipv6"
)

// Schedulers.
const (
	DefaultScheduler Value = "default"
	WLC              Value = "wlc"
	SH               Value = "sh"
	MH               Value = "mh"
)

// Persistence.
const (
	NoPersistence Value = "no-persistence"
	Persistent    Value = "persistent"
)

// Health checks.
const (
	NoCheck   Value = "no-check"
	TCPCheck  Value = "tcp-check"
	HTTPCheck Value = "http-check"
)

// Hooks of the virtual server.
const (
	NoWebhook Value = "no-webhook"
	Webhook   Value = "webhook"
)

// Clients.
const (
	// Short clients open a connection for each request.
	Short Value = "short"
	// Lasting clients keep a connection, wait for each response without a timeout, and reconnect after an error.
	Lasting Value = "lasting"
	// ReusedPorts are short clients with only a few source ports, like a busy proxy.
	ReusedPorts Value = "reused-ports"
	// UDP clients send all their queries from one port.
	UDP Value = "udp"
)

// Hosts, which means what else is true of both directors.
const (
	PlainHost Value = "plain-host"
	// Firewall is stateful, and has the rules of ufw.
	Firewall Value = "firewall"
	// OtherService is a second virtual server, with another scheduler and the opposite persistence.
	OtherService Value = "other-service"
	// ForeignIPVS is a service that ipvsadm has made.
	ForeignIPVS Value = "foreign-ipvs"

	// Conntrack is Firewall with conntrack = true in the IPVS settings.
	Conntrack Value = "conntrack"
	// ExpiresConnections has expire_nodest_conn = true in the IPVS settings.
	ExpiresConnections Value = "expire-nodest-conn"
	// SyncPorts, SyncVersion and SyncPersistMode have that sysctl changed before the agent starts.
	SyncPorts       Value = "sync-ports"
	SyncVersion     Value = "sync-version"
	SyncPersistMode Value = "sync-persist-mode"
	// DefaultRoute has a default route toward the clients in virtual_routes.
	DefaultRoute Value = "default-route"
	// DefaultRouteNoGateway is DefaultRoute with nat servers whose gateway is the first director instead of a VIP.
	DefaultRouteNoGateway Value = "default-route-no-gateway"
	// RoutedServers has the nat servers behind a router, and forwarding enabled for each interface instead of ip_forward.
	RoutedServers Value = "routed-servers"
	// NoIPv6Forward lacks the ipv6_forward that the other hosts of IPv6 nat servers have, unless a rejection asks for it.
	NoIPv6Forward Value = "no-ipv6-forward"
	// AlsoServers runs the dr servers on the directors.
	AlsoServers Value = "also-servers"
)

// Events. One that concerns a single server happens to the one with the most clients.
const (
	NoEvent Value = "no-event"
	// Exit closes the server's ports and connections.
	Exit Value = "exit"
	// Silence drops all of the server's packets, as after a power loss.
	Silence Value = "silence"
	// Stall makes the server accept connections, and never respond.
	Stall Value = "stall"
	// Errors makes the server respond to everything with status 503.
	Errors Value = "503"
	// Restart is Exit for a second.
	Restart Value = "restart"
	// PageMoves makes the health page of all servers respond with status 404.
	PageMoves Value = "page-moves"
	Drain     Value = "drain"
	// Failover moves the VIP to the backup director on request, and back.
	Failover Value = "failover"
	// Crash cuts the power of the active director.
	Crash Value = "crash"

	// DrainThenFailover and ExitThenFailover take a server out and bring it back, and then move the VIP.
	DrainThenFailover Value = "drain-then-failover"
	ExitThenFailover  Value = "exit-then-failover"
	// OptOut sets recommended = false on the working service, in a verified write.
	OptOut Value = "opt-out"
)

// dimension is one column of the matrix. Its first value is that of a row that names none.
type dimension struct {
	drawn []Value
	// extra values occur only in fixed rows.
	extra []Value
}

var dimensions = [...]dimension{
	{drawn: []Value{DR, NAT, SourceNAT}},
	{drawn: []Value{IPv4, IPv6}},
	{drawn: []Value{DefaultScheduler, WLC, SH, MH}},
	{drawn: []Value{NoPersistence, Persistent}},
	{drawn: []Value{NoCheck, TCPCheck, HTTPCheck}},
	{drawn: []Value{NoWebhook, Webhook}},
	{drawn: []Value{Short, Lasting, ReusedPorts, UDP}},
	{
		drawn: []Value{PlainHost, Firewall, OtherService, ForeignIPVS},
		extra: []Value{
			Conntrack, ExpiresConnections, SyncPorts, SyncVersion, SyncPersistMode, DefaultRoute, DefaultRouteNoGateway, RoutedServers,
			NoIPv6Forward, AlsoServers,
		},
	},
	{
		drawn: []Value{NoEvent, Exit, Silence, Stall, Errors, Restart, PageMoves, Drain, Failover, Crash},
		extra: []Value{DrainThenFailover, ExitThenFailover, OptOut},
	},
}

func (d dimension) has(v Value) bool {
	return slices.Contains(d.drawn, v) || slices.Contains(d.extra, v)
}

// Row has one value of each dimension.
type Row [len(dimensions)]Value

// RowOf returns the row with these values, and the first value of every other dimension.
func RowOf(values ...Value) (r Row) {
	for i, d := range dimensions {
		r[i] = d.drawn[0]
		if at := slices.IndexFunc(values, d.has); at >= 0 {
			r[i] = values[at]
		}
	}
	return r
}

// ParseRow reads the name of a fixed row, or what String returns. Values may be omitted, as in RowOf.
func ParseRow(text string) (Row, error) {
	if r, isFixed := Fixed()[text]; isFixed {
		return r, nil
	}

	var values []Value
	for word := range strings.SplitSeq(text, ",") {
		values = append(values, Value(word))
	}

	r := RowOf(values...)
	for _, v := range values {
		if !r.Has(v) {
			return r, fmt.Errorf("row %s: %q is no value, or the second one of its dimension", text, v)
		}
	}
	if !r.isPossible() {
		return r, fmt.Errorf("row %s: %s needs %s", text, PageMoves, HTTPCheck)
	}
	return r, nil
}

// Has reports whether the row has any of the values.
func (r Row) Has(values ...Value) bool {
	return slices.ContainsFunc(values, func(v Value) bool { return slices.Contains(r[:], v) })
}

// Event returns what happens to the site.
func (r Row) Event() Value { return r[len(r)-1] }

// NeedsNftables reports whether the row cannot run on the user-mode kernel.
func (r Row) NeedsNftables() bool { return r.Has(SourceNAT) }

// isPossible holds the only constraint: no other check has a health page. A UDP service can have a tcp or an http check, as a name
// server often does.
func (r Row) isPossible() bool { return !r.Has(PageMoves) || r.Has(HTTPCheck) }

// String lists the forwarding method, and the other values that RowOf would not choose by itself.
func (r Row) String() string {
	words := []string{string(r[0])}
	for i := 1; i < len(r); i++ {
		if r[i] != dimensions[i].drawn[0] {
			words = append(words, string(r[i]))
		}
	}
	return strings.Join(words, ",")
}

// ListValues describes the dimensions, one on each line.
func ListValues() string {
	var text strings.Builder
	for _, d := range dimensions {
		fmt.Fprintf(&text, "  %s\n", slices.Concat(d.drawn, d.extra))
	}
	return text.String()
}
