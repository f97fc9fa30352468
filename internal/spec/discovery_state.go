package spec

import (
	"slices"
	"time"
)

// DiscoveryState is the result of a virtual server's discovery on one director. It does not change while lookups return the
// same servers.
type DiscoveryState struct {
	Source   string `json:"source" doc:"the DNS records or the file"`
	Found    int    `json:"found" doc:"number of usable servers in the last lookup"`
	Rejected int    `json:"rejected,omitzero" doc:"number of unusable entries in the last lookup"`

	Error      string    `json:"error,omitempty" doc:"why the list is stale; the director keeps its servers"`
	StaleSince time.Time `json:"stale_since,omitzero" doc:"with error: the time of the last successful lookup, or else of the first failure"`

	Starting bool     `json:"starting,omitzero" doc:"the rule or the agent is new, so other directors may have other servers for now"`
	Settling []string `json:"settling,omitempty" doc:"sorted servers that are joining or leaving, about which other directors may disagree for now"`
}

// IsSettling reports whether a server is joining or leaving. The state may be nil.
func (s *DiscoveryState) IsSettling(server string) bool {
	if s == nil {
		return false
	}
	_, found := slices.BinarySearch(s.Settling, server)
	return found
}

// MayDiffer reports whether other directors may still disagree about a server. The state may be nil.
func (s *DiscoveryState) MayDiffer(server string) bool {
	if s == nil {
		return false
	}
	return s.Starting || s.IsSettling(server)
}
