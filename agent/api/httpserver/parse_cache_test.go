package httpserver

import (
	"errors"
	"strconv"
	"testing"
)

func TestParseCacheParsesOnlyNewContent(t *testing.T) {
	t.Parallel()
	var cache parseCache[int]
	parses := 0

	for i, step := range []struct {
		first, second string
		failure       error
		want          int // the number of the parse that made the value
	}{
		{"a", "bc", nil, 1},
		{"a", "bc", nil, 1},
		{"a", "bd", nil, 2},
		{"ab", "c", nil, 3},
		{"a", "bc", nil, 1},
		{"x", "y", errors.New("damaged"), 4},
		{"x", "y", nil, 5},
	} {
		got, err := cache.get(func() (int, error) { parses++; return parses, step.failure }, []byte(step.first), []byte(step.second))
		if got != step.want || !errors.Is(err, step.failure) {
			t.Errorf("step %d: got %d, %v; want %d, %v", i, got, err, step.want, step.failure)
		}
	}
}

func TestParseCacheIsBounded(t *testing.T) {
	t.Parallel()
	var cache parseCache[int]
	for i := range 3 * maxParsed {
		if _, err := cache.get(func() (int, error) { return i, nil }, []byte(strconv.Itoa(i))); err != nil || len(cache.values) > maxParsed {
			t.Fatalf("%d values, error %v", len(cache.values), err)
		}
	}
}
