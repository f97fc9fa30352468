// Package election decides which router is active: the VRRP state machine (RFC 9568 §6.4) and the rules for sync
// groups. It is pure. The caller supplies events and the time, and carries out the returned actions.
package election
