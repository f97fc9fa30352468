//go:build race

package lab

// A binary with the race detector does not start in a guest: the detector maps memory outside the guest's address space.
const raceDetector = true
