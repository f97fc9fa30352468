package spec

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Serving says what the clients of a cluster get, as far as one director can tell.
type Serving struct {
	Services map[string]ServiceVerdict `json:"services" doc:"every virtual server that any director has, by name"`
	Problems Warnings                  `json:"problems,omitempty" doc:"problems, most severe first, with at most 10 services per code"`
	Notes    []string                  `json:"notes,omitempty" doc:"what this director cannot check in a valid setup"`
}

// ServiceVerdict says whether a service is served and redundant.
type ServiceVerdict struct {
	Served    Answer  `json:"served"`
	Redundant *Answer `json:"redundant,omitzero" doc:"omitted if only one director should have the service"`
	// Problems has the codes of all of the service's problems.
	Problems []WarningCode `json:"problems,omitempty"`
}

// Answer is a verdict with its reason.
type Answer struct {
	Verdict string `json:"verdict" enum:"yes,no,unknown"`
	Reason  string `json:"reason" doc:"stable code, such as ok, no_weight or no_holder; later versions add codes"`
	Detail  string `json:"detail,omitempty"`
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
		{WarningNotServed, "not served"}, {WarningServingUnknown, "not known to be served"}, {WarningSplitBrain, "split brain"},
		{WarningNotRedundant, "not redundant"},
		{WarningDirectorsDiffer, "directors differ"}, {WarningPartialDrain, "partially drained"},
	}
}

// Troubles summarizes the problems in one line. It is "" if there are none, or if the receiver is nil.
func (s *Serving) Troubles() string {
	all := s.serviceTroubles()
	if s != nil {
		for _, w := range s.Problems {
			if w.Code == WarningDirectorUnreachable {
				all = append(all, strings.TrimPrefix(w.Object.Name, "director ")+" cannot be reached")
			}
		}
	}
	return strings.Join(all, "; ")
}

func (s *Serving) serviceTroubles() (all []string) {
	if s == nil {
		return nil
	}
	for _, kind := range ServingProblems() {
		names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Services)), func(name string) bool {
			return !slices.Contains(s.Services[name].Problems, kind.Code)
		})
		if len(names) > 0 {
			all = append(all, kind.Label+": "+FirstFew(names))
		}
	}
	return all
}

// FirstFew joins up to three names, and counts the others.
func FirstFew(names []string) string {
	const most = 3
	text := strings.Join(names[:min(most, len(names))], ", ")
	if len(names) > most {
		text += fmt.Sprintf(" and %d more", len(names)-most)
	}
	return text
}
