// Package session runs a BGP session (RFC 4271) that announces host routes and learns none.
//
// A session lasts as long as its connection. The caller connects and retries, so only the states OpenSent, OpenConfirm
// and Established exist here, and there are no connection collisions. GoBGP's packet library encodes and decodes the
// messages.
//
// It supports multiprotocol extensions (RFC 4760), four-octet AS numbers (RFC 6793), communities (RFC 1997), route
// refresh (RFC 2918), extended messages (RFC 8654) and the restarting side of graceful restart (RFC 4724).
//
// The package depends only on internal/spec, and opens no sockets.
package session
