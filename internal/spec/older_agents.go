package spec

import (
	"regexp"
	"strings"
)

// This file recovers from the text of older agents what they do not send as data. Its literals are what those releases
// print, so they stay as they are when a message is reworded.

// Phase returns the phase of the server's health check. Older agents report it only as the start of the reason.
func (s RealServerState) Phase() CheckPhase {
	switch {
	case s.CheckPhase != "":
		return s.CheckPhase
	case strings.HasPrefix(s.Reason, "not checked yet"):
		return CheckPending
	case strings.HasPrefix(s.Reason, "not checked while its service's address is not active here"):
		return CheckPaused
	}
	return CheckRunning
}

func (s CheckScriptState) isPending() bool { return s.Pending || s.Reason == "not checked yet" }

// IsUnreachable reports whether nothing is known about the candidate.
func (r Ruling) IsUnreachable() bool {
	return r.Unreachable || r.Detail == "it cannot be reached: it may be down, or cut off and active too"
}

// Failure returns why the director cannot be queried.
func (d ClusterDirector) Failure() ContactFailure {
	switch {
	case d.ErrorCode != "":
		return d.ErrorCode
	case strings.HasPrefix(d.Error, "this director "):
		return ContactReader
	case strings.Contains(d.Error, "connection refused"):
		return ContactRefused
	case strings.Contains(d.Error, "did not respond in time"), strings.Contains(d.Error, "no route to the host"):
		return ContactSilent
	}
	return ContactOther
}

// AttributedProblems returns the problems, each with its director and evidence. The receiver may be nil.
func (s *Serving) AttributedProblems() (all Warnings) {
	if s == nil {
		return nil
	}

	for _, w := range s.Problems {
		if isOlder := w.Evidence == ""; isOlder {
			w = s.attribute(w)
		}
		all = append(all, w)
	}
	return all
}

// olderProblem matches any message, and captures its director and evidence.
var olderProblem = regexp.MustCompile(`(?s)^(?:it is not [^:]*: |it cannot be reached: )?(?:director (\S+): )?(.*)`)

func (s *Serving) attribute(w Warning) Warning {
	parts := olderProblem.FindStringSubmatch(w.Message)
	w.Director, w.Evidence = parts[1], parts[2]
	if name, isDirector := strings.CutPrefix(w.Object.Name, "director "); isDirector {
		w.Director = name
	}

	switch w.Code {
	case WarningDirectorUnreachable:
		w.Reason = string(ClusterDirector{Error: w.Evidence}.Failure())
	case WarningNotServed, WarningServingUnknown:
		w.Reason = s.Verdicts(w.Object.Kind)[w.Object.Name].Served.Reason
	}
	return w
}

// IsRefused reports whether the probes of a path are refused.
func (a Answer) IsRefused() bool { return a.Refused || strings.Contains(a.Detail, " are refused") }
