// Package bgp announces anycast addresses: addresses that several directors serve at the same time.
//
// Announcer decides what this director announces. It starts once the host can serve, and withdraws its routes before it
// stops. A Speaker sends the routes to routers: Server is the embedded BGP speaker, and Memory is a fake for which
// every announcement succeeds.
//
// A pass (announcer.go) reads the health of each address (fitness.go) and reaches a verdict (verdict.go). Readiness
// (admission.go) and lost sessions (reconnect.go) can lower that verdict. The pass then applies and reports it (status.go).
//
// TryPeer and TryAddress verify a change before it is stored, and retention bridges edits that span several objects.
//
// The package depends on internal/spec. The host's routes and the health of services and scripts are behind interfaces
// that it declares.
package bgp
