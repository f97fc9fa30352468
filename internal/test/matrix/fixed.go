package matrix

// Fixed returns the rows that every run includes, by name. Each needs three or more values together, which a draw would rarely
// combine, or an extra value.
func Fixed() map[string]Row {
	return map[string]Row{
		"udp-beside-mh":               RowOf(UDP, TCPCheck, OtherService, Exit),
		"udp-beside-foreign-ipvs":     RowOf(UDP, TCPCheck, ForeignIPVS, Exit),
		"reused-ports-conntrack":      RowOf(ReusedPorts, TCPCheck, Conntrack),
		"persistent-on-errors":        RowOf(Persistent, HTTPCheck, Lasting, ExpiresConnections, Errors),
		"persistent-on-silence":       RowOf(Persistent, HTTPCheck, Lasting, ExpiresConnections, Silence),
		"persistent-after-drain":      RowOf(Persistent, TCPCheck, DrainThenFailover),
		"persistent-after-exit":       RowOf(Persistent, TCPCheck, ExitThenFailover),
		"default-route":               RowOf(NAT, TCPCheck, DefaultRoute),
		"default-route-no-gateway":    RowOf(NAT, TCPCheck, DefaultRouteNoGateway),
		"routed-servers":              RowOf(NAT, TCPCheck, RoutedServers),
		"opt-out-of-nat":              RowOf(NAT, TCPCheck, OptOut),
		"sync-ports":                  RowOf(TCPCheck, Lasting, SyncPorts, Crash),
		"sync-version":                RowOf(TCPCheck, Lasting, SyncVersion, Crash),
		"sync-persist-mode":           RowOf(Persistent, TCPCheck, Lasting, SyncPersistMode, Crash),
		"stalled-server":              RowOf(TCPCheck, Stall),
		"nat-conntrack-failover":      RowOf(NAT, TCPCheck, Lasting, Conntrack, Failover),
		"nat-behind-firewall":         RowOf(NAT, TCPCheck, Lasting, Firewall, Failover),
		"page-moves-with-webhook":     RowOf(HTTPCheck, Webhook, PageMoves),
		"reused-ports-after-failover": RowOf(NAT, TCPCheck, ReusedPorts, Firewall, Failover),
		"directors-are-servers":       RowOf(TCPCheck, Lasting, AlsoServers, Failover),
		"directors-get-new-clients":   RowOf(TCPCheck, AlsoServers),
		"ipv6-nat":                    RowOf(NAT, IPv6, TCPCheck, NoIPv6Forward),
	}
}
