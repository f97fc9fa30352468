// Package rawsys holds the agent's only uses of package unsafe and go:linkname: system calls that x/sys/unix does not
// wrap or that must bypass the Go scheduler, the start of a program with resource limits, and atomic access to a
// memory-mapped file. Its API is memory-safe.
//
// The system calls have two implementations, which pass the same tests:
//
//   - direct.go, the default on amd64 and arm64, depends on the runtime's entersyscall, entersyscallblock and exitsyscall.
//   - portable.go, selected by the build tag "portable" and on other architectures, uses only syscall and x/sys/unix. Under
//     CPU load it sends periodic datagrams less punctually, and it uses more CPU time while idle.
//
// A program starts with a vfork in assembly on amd64, and with a slower fork elsewhere or with that build tag.
//
// Both share start.go, and the pointer conversions in mapped.go and cpu_timer.go, which Go's compatibility promise covers.
package rawsys
