// Package wiretest tests agent/vrrp and agent/kernel/link on real interfaces, with keepalived as a peer. Each director is a
// separate process so that it can be killed. The package needs the privilege to create network namespaces, which the
// tests in agent/vrrp do not.
package wiretest
