// Package vrrp implements VRRP version 3 (RFC 9568) and version 2 (RFC 3768) for the instances of a director.
//
// This package is the engine. It builds on four internal packages: packet (the codec), election (the pure state machine),
// socket (network I/O) and realtime (threads). The api_*.go files export parts of them as types of this package, so that
// the internal ones can change without breaking importers.
//
// An advert passes these files, in this order:
//
//	receiver.go            a thread reads datagrams from the sockets
//	checks.go              each datagram is accepted, or dropped for a reason
//	event_loop.go          another thread steps the state machines and sends adverts
//	internal/election      the state machine of RFC 9568 §6.4, without clock, socket or goroutine
//	virtual_router.go      carries out the resulting actions; virtual_router_status.go logs a change of state
//	address_reconciler.go  adds the VIPs to interfaces, and announces them
//
// Configuration comes in through Engine.Set (engine.go, instances.go). Engine.Run (run.go) starts and stops the threads.
//
// Nothing may delay an advert. So the event loop only decides and sends; the kernel's address tables, gratuitous ARP, log
// lines and callbacks are the work of other goroutines.
//
// The package does not know how addresses get on an interface, how scripts are run, or where desired state comes from. It
// declares what it needs in dependencies.go.
package vrrp
