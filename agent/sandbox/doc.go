// Package sandbox runs the administrator's programs: check scripts and hooks. It decides which programs may run, as
// which user, and with which limits, and it leaves no process behind, unless a grant gives a hook the host's environment.
// No other package of the agent starts programs, so
// it also runs the system programs whose output lvs-agent doctor reads.
//
// It does not know why a program runs nor what its exit status means.
package sandbox
