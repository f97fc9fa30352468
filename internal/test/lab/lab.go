// Package lab builds real networks for tests and the demo: network namespaces as hosts, a bridge as their switch, and
// keepalived as a peer. If the running kernel has no IPVS, it starts a user-mode Linux guest, which is an ordinary
// process that uses the host's root file system.
//
// The package simulates nothing. It does not know what is tested, and imports no product code. It sends no packets from
// the namespace in which the program started, and removes everything that it sets up.
//
// A test package declares its requirements in TestMain:
//
//	func TestMain(m *testing.M) { lab.Main(m, lab.NeedIPVS) }
//
// Each test then starts its own network, and can run in parallel with others:
//
//	n := lab.Start(t)
//	client := n.Host(t, "client", "192.0.2.1/24")
package lab

import "context"

// TB is the subset of testing.TB that the lab uses.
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
