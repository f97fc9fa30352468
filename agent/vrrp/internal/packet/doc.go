// Package packet encodes and parses VRRP advertisements (RFC 9568, RFC 3768) and their IP headers. It does no I/O and,
// given a buffer, does not allocate.
package packet
