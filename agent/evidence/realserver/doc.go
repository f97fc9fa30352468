// Package realserver judges real servers by what their clients get. Everything cheap is a hint, and a request on the clients' path is
// the proof. Nobody has asked for these probes, so a failure counts only if the probe has passed on that server, or clients fail too.
//
// Start with server.go, which has the states. Four loops change them:
//
//   - counts.go reads the kernel's connection counts for hints, which pause.go confirms. stall.go needs no probe.
//   - rounds.go probes the servers that have no clients or have failed, and takes them out.
//   - findings.go samples the connection table, and reports clients that get no response. It also covers services that are not
//     recommended.
//   - hosts.go finds the hosts that are gone.
//
// The balancer decides whether a service can do without a server. docs/decisions/real-servers.md has the design.
package realserver
