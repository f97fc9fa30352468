package demo

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// progress prints a line for each step, with dots while the step runs.
type progress struct {
	out   io.Writer
	steps int
}

// dotInterval is the time between two dots.
const dotInterval = time.Second

// runStep runs a step and prints its result: the first line next to the title, the others indented below.
func (p *progress) runStep(ctx context.Context, title string,
	step func(context.Context) (result string, err error),
) error {
	p.steps++
	p.printf("%2d. %s ", p.steps, title)
	waiting, done := context.WithCancel(ctx)
	var dots sync.WaitGroup
	dots.Go(func() {
		for {
			select {
			case <-waiting.Done():
				return
			case <-time.After(dotInterval):
				p.printf(".")
			}
		}
	})
	result, err := step(ctx)
	done()
	dots.Wait()
	if err != nil {
		p.printf(" FAILED\n")
		return fmt.Errorf("step %d, %s: %w", p.steps, title, err)
	}
	first, rest, _ := strings.Cut(result, "\n")
	p.printf(" %s\n", first)
	for line := range strings.Lines(rest) {
		p.printf("      %s\n", strings.TrimRight(line, "\n"))
	}
	return nil
}

func (p *progress) printf(format string, arguments ...any) {
	_, _ = fmt.Fprintf(p.out, format, arguments...) // a terminal that is gone cannot show the error either
}
