//go:build !linux && !darwin && !windows

package invocation

// parentProcess is not available on this platform.
func parentProcess() (executable string, arguments []string) { return "", nil }
