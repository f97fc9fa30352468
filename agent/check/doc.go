// Package check schedules the probes of real servers and check scripts, and decides whether each is healthy.
//
// Checker.Set configures the checks, Checker.Run runs them, and Checker.Server and Checker.Script return the current
// health. A target that cannot be checked is unhealthy, for example if its script is missing or not allowed.
//
// A probe is one test, such as an HTTP request: see package probe. A round runs all probes of a check once, and has one
// result. A series repeats the round for all targets with that check (series.go), on the schedule in rounds.go. A target is
// a real server or a check script, and turns results into health. Start reading in target.go.
//
// The package knows nothing about weights, priorities or the kernel's table. Consumers query the health when
// Config.Changed reports a change.
package check
