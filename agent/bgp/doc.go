// Package bgp announces anycast addresses: addresses that several directors serve at the same time.
//
// Announcer decides what this director announces. It begins when the machine can serve, and when it stops it withdraws
// first. Speaker tells routers: Server is a BGP speaker inside the agent (github.com/osrg/gobgp), which no other package
// knows, and Memory one that every router hears.
//
// TryPeer and TryAddress verify a change before it is stored, and retention bridges edits that span several objects.
//
// The package knows the specification. How the machine takes packets to an address, and whether services and scripts are
// well, is behind the interfaces that it declares.
package bgp
