// Package wiretest tests agent/link on real interfaces. It needs the privilege to create network namespaces, which the
// tests in agent/link do not.
package wiretest
