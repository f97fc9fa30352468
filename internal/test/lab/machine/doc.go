// Package machine boots VMs on a lab network, for tests that need systemd, packages, reboots or a separate kernel for each
// director. They run user-mode Linux, or a stock Debian kernel under QEMU.
package machine
