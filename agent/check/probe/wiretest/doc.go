// Package wiretest tests the probes on real interfaces. It needs the privilege to create network namespaces, which the tests in
// agent/check/probe do not.
package wiretest
