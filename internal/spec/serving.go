package spec

import (
	"maps"
	"slices"
	"strings"
)

// Serving describes the service that a cluster's clients get, as seen by one director.
type Serving struct {
	Services         map[string]ServiceVerdict `json:"services" doc:"every virtual server that any director has, by name"`
	VRRPInstances    map[string]ServiceVerdict `json:"vrrp_instances,omitempty" doc:"the VIPs of every VRRP instance, by name"`
	AnycastAddresses map[string]ServiceVerdict `json:"anycast_addresses,omitempty" doc:"every anycast address, by name"`
	Problems         Warnings                  `json:"problems,omitempty" doc:"problems, most severe first, with at most 10 objects per code"`
	Advice           Warnings                  `json:"advice,omitempty" doc:"possible problems that the configuration does not let a director judge; they change no exit status"`
	Notes            []string                  `json:"notes,omitempty" doc:"what this director cannot check in a valid setup"`

	FailingChecks Warnings `json:"failing_checks,omitempty" doc:"the first failing checks of each director, with a step that shows more"`

	Explanations map[string][]Explanation `json:"explanations,omitempty" doc:"by VRRP instance: why its VIPs are not on the preferred director or stay on a failing one, and its standing failovers; they change no exit status"`
}

// Verdicts returns the verdicts on the objects of a kind.
func (s *Serving) Verdicts(kind Kind) map[string]ServiceVerdict {
	return map[Kind]map[string]ServiceVerdict{
		KindVirtualServer: s.Services, KindVRRPInstance: s.VRRPInstances, KindAnycastAddress: s.AnycastAddresses,
	}[kind]
}

// JudgedKinds returns the kinds of object that get a verdict.
func JudgedKinds() []Kind { return []Kind{KindVirtualServer, KindVRRPInstance, KindAnycastAddress} }

// ServiceVerdict reports whether a virtual server or a VIP is served and redundant.
type ServiceVerdict struct {
	Served    Answer  `json:"served"`
	Redundant *Answer `json:"redundant,omitzero" doc:"omitted if only one director should have the service"`
	Path      Answer  `json:"path,omitzero" doc:"whether a witness can connect as a client would; omitted if no director reports on that"`
	Ports     []int   `json:"ports,omitempty" doc:"the TCP ports to which the witness connects, if it reaches all of them"`
	// Problems has the codes of all of the service's problems. A VIP omits those that its virtual servers have.
	Problems []WarningCode `json:"problems,omitempty"`
}

// Answer is a verdict with its reason.
type Answer struct {
	Verdict string `json:"verdict" enum:"yes,no,unknown"`
	Reason  string `json:"reason" doc:"stable code, such as ok, no_weight or no_holder; later versions add codes"`
	Detail  string `json:"detail,omitempty"`

	Refused  bool `json:"refused,omitzero" doc:"in a path that fails: the probes are refused, as opposed to unanswered"`
	Filtered bool `json:"filtered,omitzero" doc:"in a path that fails: the holder's firewall blocks the witness"`
}

// The verdicts of an Answer.
const (
	VerdictYes     = "yes"
	VerdictNo      = "no"
	VerdictUnknown = "unknown"
)

// ServingProblem is a kind of problem that a service can have.
type ServingProblem struct {
	Code  WarningCode
	Label string
}

// ServingProblems returns the kinds, worst first.
func ServingProblems() []ServingProblem {
	return []ServingProblem{
		{WarningNotServed, "not served"},
		{WarningServingUnknown, "not known to be served"},
		{WarningSplitBrain, "split brain"},
		{WarningMultiplePrimaries, "multiple primaries"},
		{WarningNotRedundant, "not redundant"},
		{WarningReplicationStopped, "replication stopped"},
		{WarningDirectorsDiffer, "directors differ"},
		{WarningPartialDrain, "partially drained"},
	}
}

// Troubles summarizes the problems in one line. It is "" if there are none, or if the receiver is nil.
func (s *Serving) Troubles() string {
	all := s.serviceTroubles()
	for _, name := range s.directorsWith(WarningDirectorUnreachable) {
		all = append(all, name+" cannot be reached")
	}
	return strings.Join(all, "; ")
}

func (s *Serving) serviceTroubles() (all []string) {
	if s == nil {
		return nil
	}

	for _, kind := range ServingProblems() {
		var names []string
		for _, of := range JudgedKinds() {
			verdicts := s.Verdicts(of)
			for _, name := range slices.Sorted(maps.Keys(verdicts)) {
				if slices.Contains(verdicts[name].Problems, kind.Code) && !slices.Contains(names, name) {
					names = append(names, name)
				}
			}
		}
		if len(names) > 0 {
			all = append(all, kind.Label+": "+FirstFew(names))
		}
	}

	if directors := slices.Compact(s.directorsWith(WarningDefaultRouteLost)); len(directors) > 0 {
		all = append(all, "default route lost on "+FirstFew(directors))
	}
	if directors := s.directorsWith(WarningKeepalivedRuns); len(directors) > 0 {
		all = append(all, "keepalived runs on "+FirstFew(directors))
	}
	return all
}

// directorsWith returns the names of the directors that have a problem.
func (s *Serving) directorsWith(code WarningCode) (names []string) {
	for _, w := range s.AttributedProblems() {
		if w.Code == code {
			names = append(names, w.Director)
		}
	}
	return names
}

// Repeats reports whether a warning of a director is also among the problems.
func (s *Serving) Repeats(director string, w Warning) bool {
	return w.Code == WarningKeepalivedRuns && slices.Contains(s.directorsWith(w.Code), director)
}
