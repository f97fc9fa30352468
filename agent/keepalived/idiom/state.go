package idiom

import (
	"regexp"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// This file recognizes the branches in which a hook handles one of keepalived's states.

// ifStateIn returns the situation of a branch that runs if a value is one of some words, which may be states.
func (s situation) ifStateIn(words []string) situation {
	mayHoldVIP := func(word string) bool { return !among(strings.ToLower(word), "backup fault stop") }
	s.resigned = s.resigned || len(words) > 0 && !slices.ContainsFunc(words, mayHoldVIP)
	s.stopping = s.stopping || slices.Contains(words, "STOP")
	return s
}

var (
	alternative     = regexp.MustCompile(`\|\|| -o `)
	stateComparison = regexp.MustCompile(`^[^!]* ==? ["']?(BACKUP|FAULT|STOP)\b`)
)

// comparedStates returns the states in which a condition can hold, or nil if it may also hold in others.
func comparedStates(condition []*syntax.Stmt) (states []string) {
	var text strings.Builder
	if len(condition) != 1 || syntax.NewPrinter().Print(&text, condition[0]) != nil {
		return nil
	}

	for _, part := range alternative.Split(text.String(), -1) {
		match := stateComparison.FindStringSubmatch(part)
		if match == nil {
			return nil
		}
		states = append(states, match[1])
	}
	return states
}
