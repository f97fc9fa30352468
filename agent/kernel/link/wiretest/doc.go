// Package wiretest tests agent/kernel/link on real interfaces. It needs the privilege to create network namespaces, which the
// tests in agent/kernel/link do not.
package wiretest
