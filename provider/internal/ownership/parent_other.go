//go:build !linux && !darwin && !windows

package ownership

// parentStart is not available on this platform, so only the host name and the process ID identify a run.
func parentStart() string { return "" }
