package testmark

import "testing"

// Seeds calls check with the seeds below n, until one fails. All but the first tenth are in a Long subtest.
func Seeds(t *testing.T, n uint64, check func(t *testing.T, seed uint64)) {
	t.Helper()
	run := func(t *testing.T, from, to uint64) {
		for seed := from; seed < to && !t.Failed(); seed++ {
			check(t, seed)
		}
	}
	run(t, 0, n/10)
	t.Run("more seeds", func(t *testing.T) {
		Long(t)
		run(t, n/10, n)
	})
}
