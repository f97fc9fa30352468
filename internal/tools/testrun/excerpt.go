package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

const raceHeading = "WARNING: DATA RACE"

// These limits keep the summary short enough for a CI system that shows only the end of a log.
const (
	maxErrors       = 2
	maxMessageLines = 4
	maxStackLines   = 13
	maxCrashLines   = 24
	maxLineLength   = 200
)

var (
	framing    = regexp.MustCompile(`^\s*(=== [A-Z]+ |--- [A-Z]+: |$)`)
	crashStart = regexp.MustCompile(`(?m)^(panic: |fatal error: |SIG[A-Z]+: )`)
)

// failureExcerpt returns the start of a test's first errors. If it reported none, as after os.Exit, its last lines are the only clue.
func failureExcerpt(events []event) string {
	var reported [][]string
	var logged []string
	for _, e := range events {
		line := strings.TrimSuffix(e.Output, "\n")
		switch {
		case e.OutputType == "error":
			reported = append(reported, []string{line})
		case e.OutputType == "error-continue" && len(reported) > 0:
			reported[len(reported)-1] = append(reported[len(reported)-1], line)
		case e.OutputType == "" && line != "":
			logged = append(logged, line)
		}
	}
	if len(reported) == 0 {
		return head(logged[max(0, len(logged)-maxMessageLines):], maxMessageLines)
	}

	var excerpt strings.Builder
	for _, lines := range reported[:min(maxErrors, len(reported))] {
		excerpt.WriteString(head(lines, maxMessageLines))
	}
	return excerpt.String()
}

// crashExcerpt returns the message of the first panic or fatal error and the top of the stack that follows it, or "".
func crashExcerpt(output string) string {
	start := crashStart.FindStringIndex(output)
	if start == nil {
		return ""
	}
	lines := strings.SplitN(output[start[0]:], "\n", 2*maxCrashLines)
	return head(slices.DeleteFunc(lines, framing.MatchString), maxCrashLines)
}

// raceExcerpt returns the top of each stack in the first report of the race detector.
func raceExcerpt(output string) string {
	_, text, _ := strings.Cut(output, raceHeading+"\n")
	text, _, _ = strings.Cut(text, "\n==================")
	var excerpt strings.Builder
	for stack := range strings.SplitSeq(text, "\n\n") {
		limit := maxStackLines
		if strings.HasPrefix(stack, "Goroutine ") {
			limit = 3 // only the go statement
		}
		excerpt.WriteString(head(strings.Split(stack, "\n"), limit))
	}
	return excerpt.String()
}

func head(lines []string, limit int) string {
	var text strings.Builder
	for _, line := range lines[:min(limit, len(lines))] {
		fmt.Fprintf(&text, "  | %.*s\n", maxLineLength, line)
	}
	return text.String()
}
