package spec

import "errors"

// ErrInconclusive matches the result of a check that does not show whether its service works: systemd does not respond, or
// a database is full or rejects the check's login. A running check keeps its last result. A trial does not pass.
var ErrInconclusive = errors.New("the check is inconclusive")

// UnitEvidence is what the control group of a unit shows while systemd does not respond.
type UnitEvidence string

// A unit that is known to have no processes fails its check, so it needs no value.
const (
	UnitRunning UnitEvidence = "running"
	UnitUnknown UnitEvidence = "unknown"
)
