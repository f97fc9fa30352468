// Package check probes real servers and runs check scripts, and decides whether each is healthy.
//
// Checker.Set configures the checks, Checker.Run runs them, and Checker.Server and Checker.Script return the current
// health. A target that cannot be checked is unhealthy, for example if its script is missing or not allowed.
//
// The package knows nothing about weights, priorities or the kernel's table. Consumers query the health when
// Config.Changed reports a change.
package check
