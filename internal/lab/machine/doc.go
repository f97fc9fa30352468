// Package machine boots user-mode Linux VMs on a lab network, for tests that need systemd, packages, reboots or a separate
// kernel for each director.
package machine
