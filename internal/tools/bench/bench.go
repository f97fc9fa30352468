// Package bench holds the code that the benchmark commands share: setup and teardown, result tables, and process
// statistics.
package bench

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
)

// Nonzero exit statuses.
const (
	StatusMissed = 1 // a bound was missed
	StatusFailed = 2 // the measurement failed
)

// Main is the main function of a command. It cancels run on an interrupt, prints the error, and exits.
func Main(name string, run func(context.Context) (status int, err error)) {
	// The agent and the provider would inherit these, and prefer them to the settings that they ship with.
	for _, variable := range []string{"GOGC", "GOMEMLIMIT", "GOMAXPROCS", "GODEBUG"} {
		_ = os.Unsetenv(variable) // cannot fail on Linux
	}

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	status, err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", name, err)
		status = StatusFailed
	}
	os.Exit(status)
}

// ParseParts splits a list of parts to measure. The error names an unknown part.
func ParseParts(list string, known []string) ([]string, error) {
	parts := strings.Split(list, ",")
	for _, part := range parts {
		if !slices.Contains(known, part) {
			return nil, fmt.Errorf("there is no part %q: there are %s", part, strings.Join(known, ", "))
		}
	}
	return parts, nil
}
