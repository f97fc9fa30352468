// Package uml starts user-mode Linux kernels. It holds what lab.Guest and machine.Machine have in common.
package uml
