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
	maxMessages     = 6
	maxMessageLines = 4
	maxStackLines   = 13
	maxCrashLines   = 24
	maxLineLength   = 200
)

var (
	framing      = regexp.MustCompile(`^\s*(=== [A-Z]+ |--- [A-Z]+: |$)`)
	messageStart = regexp.MustCompile(`^\s+\w+\.go:\d+: |^panic: |^fatal error: `)
	crashStart   = regexp.MustCompile(`(?m)^(panic: |fatal error: |SIG[A-Z]+: )`)
)

// failureExcerpt returns the start of a test's first and last messages. The output of `go test` does not distinguish errors
// from logs, but an error is usually first, or followed only by the logs that the cleanup prints.
func failureExcerpt(output string) string {
	var messages [][]string
	for line := range strings.SplitSeq(output, "\n") {
		switch {
		case framing.MatchString(line):
		case len(messages) == 0 || messageStart.MatchString(line):
			messages = append(messages, []string{line})
		default:
			messages[len(messages)-1] = append(messages[len(messages)-1], line)
		}
	}
	if excess := len(messages) - maxMessages; excess > 0 {
		messages = slices.Replace(messages, 1, 1+excess, []string{"    ..."})
	}
	var excerpt strings.Builder
	for _, lines := range messages {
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
