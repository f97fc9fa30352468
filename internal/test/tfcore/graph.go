package tfcore

import (
	"errors"
	"slices"
	"strings"
	"sync"
)

// graph is a set of tasks that wait for each other.
type graph []*task

type task struct {
	name  string
	run   func() error
	after []*task

	done      chan struct{}
	succeeded bool
}

func (g *graph) add(name string, run func() error) *task {
	t := &task{name: name, run: run, done: make(chan struct{})}
	*g = append(*g, t)
	return t
}

func (t *task) waitFor(other *task) { t.after = append(t.after, other) }

// walk runs all tasks concurrently. A failure skips only the tasks that depend on it.
func (g graph) walk() error {
	if err := checkCycles(g, nil, map[*task]bool{}); err != nil {
		return err
	}
	var all sync.WaitGroup
	errs := make([]error, len(g))
	for i, t := range g {
		all.Go(func() {
			defer close(t.done)
			for _, other := range t.after {
				if <-other.done; !other.succeeded {
					return
				}
			}
			errs[i] = t.run()
			t.succeeded = errs[i] == nil
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

func checkCycles(tasks []*task, path []string, checked map[*task]bool) error {
	for _, t := range tasks {
		if checked[t] {
			continue
		}
		if i := slices.Index(path, t.name); i >= 0 {
			return failure("Cycle", strings.Join(path[i:], ", "))
		}
		if err := checkCycles(t.after, append(path, t.name), checked); err != nil {
			return err
		}
		checked[t] = true
	}
	return nil
}
