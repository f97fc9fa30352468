package matrix

// This file states what the defaults promise for a row. It follows docs/guides/guarantee.md, and not the product's code.

// mustLoseNothing holds if every server works throughout, and the VIP moves only on request.
func (r Row) mustLoseNothing() bool {
	return r.Has(NoEvent, PageMoves, Drain, Failover, DrainThenFailover, OptOut)
}

// mustKeepConnections also holds in a crash, because of connection sync.
func (r Row) mustKeepConnections() bool { return r.mustLoseNothing() || r.Has(Crash) }

// mustRecover holds if all clients must be served again at the end.
func (r Row) mustRecover() bool {
	// A failed server may finish its open connections, which only its clients can give up.
	keepsItsConnections := r.Has(Lasting) && r.Has(Stall, Errors)
	// Only expire_nodest_conn moves these clients, and even a moment of it would end connections of the other program.
	staysByPort := r.Has(ReusedPorts, UDP) && r.Has(Exit, Silence, Stall, Errors) && !r.ownsSysctls()
	return r.canNotice(Defaults) && !keepsItsConnections && !staysByPort
}

// mustLeaveDrained holds if the clients open new connections, and nothing ties those to their last server.
func (r Row) mustLeaveDrained() bool {
	isTied := r.Has(Persistent, ReusedPorts) && !r.ownsSysctls()
	return r.Has(Drain) && r.Has(Short, ReusedPorts) && !isTied
}

// mustHideServers holds if the operator has not enabled forwarding toward the servers.
func (r Row) mustHideServers() bool {
	return r.Has(NAT) && r.Has(IPv4) && !r.Has(RoutedServers, OptOut)
}

// ownsSysctls is false beside another program's services, which the sysctls of IPVS would also change.
func (r Row) ownsSysctls() bool { return !r.Has(ForeignIPVS) }

// canNotice reports whether a check or a derived probe tests what the event breaks, if it breaks a server.
func (r Row) canNotice(side Side) bool {
	switch r.Event() {
	case Stall, Errors:
		return r.Has(HTTPCheck)
	case Exit, Silence:
		return side == Defaults || !r.Has(NoCheck)
	}
	return true
}

// endsIntact holds if nothing is left for status to report.
func (r Row) endsIntact(side Side) bool {
	// Without expire_nodest_conn, status rightly warns that a later failure would strand these clients.
	risksFlows := r.Has(UDP) && (side == Plain || !r.ownsSysctls())
	return r.Has(NoEvent, Restart, Failover, OptOut) && !risksFlows
}
