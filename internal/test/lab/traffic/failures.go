package traffic

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// failureLog groups failed requests by their error.
type failureLog []failureGroup

type failureGroup struct {
	cause       string
	count       int
	first, last time.Time
}

func (l *failureLog) add(sent time.Time, err error) {
	i := slices.IndexFunc(*l, func(g failureGroup) bool { return g.cause == err.Error() })
	if i < 0 {
		i, *l = len(*l), append(*l, failureGroup{cause: err.Error(), first: sent})
	}
	(*l)[i].count++
	(*l)[i].last = sent
}

func (l *failureLog) total() (n int) {
	for _, g := range *l {
		n += g.count
	}
	return n
}

func (l *failureLog) latest() (sent time.Time) {
	for _, g := range *l {
		if g.last.After(sent) {
			sent = g.last
		}
	}
	return sent
}

// describe uses UTC, like the logs of the lab's agents.
func (l *failureLog) describe() string {
	const clock = "15:04:05.000"
	parts := make([]string, len(*l))
	for i, g := range *l {
		parts[i] = fmt.Sprintf("%d sent from %s to %s: %s", g.count, g.first.UTC().Format(clock), g.last.UTC().Format(clock), g.cause)
	}
	return strings.Join(parts, "; ")
}
