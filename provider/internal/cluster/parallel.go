package cluster

import (
	"context"
	"sync"
)

// Outcomes holds the result of one call to each of several directors, by name.
type Outcomes[T any] map[string]Outcome[T]

// Outcome is the result of a call to one director.
type Outcome[T any] struct {
	Value T
	Err   error
}

// InParallel calls all directors at the same time and waits for all. The client's timeout bounds each call.
func InParallel[T any](ctx context.Context, directors []*Director,
	call func(context.Context, *Director) (T, error),
) Outcomes[T] {
	var wg sync.WaitGroup
	var mu sync.Mutex
	result := Outcomes[T]{}

	for _, d := range directors {
		wg.Go(func() {
			var value T
			var err error = UndeterminedError{d.Name}
			if d.Determined() {
				value, err = call(ctx, d)
			}

			mu.Lock()
			defer mu.Unlock()
			result[d.Name] = Outcome[T]{value, err}
		})
	}

	wg.Wait()
	return result
}

// Errs returns the failures, by director.
func (o Outcomes[T]) Errs() map[string]error {
	failed := map[string]error{}
	for name, one := range o {
		if one.Err != nil {
			failed[name] = one.Err
		}
	}
	return failed
}

// Has reports whether the director was called.
func (o Outcomes[T]) Has(director string) bool { _, ok := o[director]; return ok }

// Values returns the successes, by director.
func (o Outcomes[T]) Values() map[string]T {
	values := map[string]T{}
	for name, one := range o {
		if one.Err == nil {
			values[name] = one.Value
		}
	}
	return values
}
