// Package wiretest tests the probes of agent/check on real interfaces. It needs the privilege to create network
// namespaces, which the tests in agent/check do not.
package wiretest
