package spec

import "errors"

// ErrInconclusive matches the result of a check that does not show whether its service works: systemd does not respond, or
// a database is full or rejects the check's login. A running check keeps its last result. A trial does not pass.
var ErrInconclusive = errors.New("the check is inconclusive")
