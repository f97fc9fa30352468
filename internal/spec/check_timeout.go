package spec

import "strings"

// The texts by which the reason of a check reports its timeout, each followed by the duration. Released agents send them too.
const (
	ReasonNoResponse      = "no response within "
	ReasonKilledAtTimeout = "killed after the timeout of "
)

// TimedOut reports whether the server's last check has failed by its timeout.
func (s RealServerState) TimedOut() bool {
	return strings.Contains(s.Reason, ReasonNoResponse) || strings.Contains(s.Reason, ReasonKilledAtTimeout)
}
