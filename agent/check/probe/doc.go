// Package probe runs one round of a check: each probe of one protocol, such as an HTTP request or a database login, or a look
// at a program, process, file or systemd unit.
//
// Network runs the probes, and Connector those that only connect. Notes.Run combines their failure and what else they have noted
// into a Result. Start reading in network.go.
//
// The package knows nothing about intervals, rise, fall or health, and must not import agent/check.
package probe
