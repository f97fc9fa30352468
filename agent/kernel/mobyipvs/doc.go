// Package mobyipvs makes the agent's calls to moby/ipvs 1.1.0, and guards against the library's defects:
//
//   - Without IPVS it reports success or panics. Each call first checks that the kernel has IPVS.
//   - It caches the netlink family ID at first use. That use is deferred until IPVS is present, and calls fail with
//     ErrUnusable once a module reload has changed the ID.
//   - Its first use runs modprobe and logs a failure through logrus. The module is loaded by then, so the outcome does
//     not matter: the message is discarded and the wait is limited.
//   - It waits forever for a lost reply, and concurrent calls consume each other's replies. Each call gets its own
//     socket, which is closed when the context is done.
//   - It truncates weights to 16 bits and does not read persistence engines or tunnel options. Service has only the
//     fields that it reads correctly.
//
// A namespace argument is the path of a network namespace, or "" for that of the calling thread.
package mobyipvs
