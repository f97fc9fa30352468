// Package lab makes real networks for tests and for the demo: network namespaces as hosts, a bridge as their switch, and
// keepalived as a peer. Where the running kernel has no IPVS, it starts a guest kernel that has it. That is user-mode
// Linux: an ordinary process whose root file system is the host's.
//
// The package simulates nothing. It does not know what is tested in its networks, and imports no other part of this
// project. It sends no packet from the namespace that the program was started in, and removes whatever it has set up.
//
// A test package that needs such a network says so in its TestMain:
//
//	func TestMain(m *testing.M) { lab.Main(m, lab.NeedIPVS) }
//
// and each test starts its own, beside any other:
//
//	n := lab.Start(t)
//	client := n.Host(t, "client", "192.0.2.1/24")
package lab

import "context"

// TB is what the lab wants of a test. *testing.T and *testing.B have it.
type TB interface {
	Helper()
	Cleanup(func())
	Context() context.Context
	Logf(format string, args ...any)
	Errorf(format string, args ...any)
	Fatalf(format string, args ...any)
	Failed() bool
	TempDir() string
}
