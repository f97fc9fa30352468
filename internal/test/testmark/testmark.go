// Package testmark marks the tests that a run may omit. The make targets count these tests and treat any other skipped
// test as a failure.
package testmark

import (
	"flag"
	"os"
	"strings"
	"testing"
)

// Keys of the attributes that record in `go test -json` output why a test was skipped.
const (
	LongKey        = "long"
	FullKey        = "full"
	UnavailableKey = "unavailable"
)

// Long marks a test or subtest as long: `make test` leaves it to the later stages of CI. Call it before any setup.
func Long(t testing.TB) {
	t.Helper()
	if !RunsLong() {
		t.Attr(LongKey, "true")
		t.Skip("long test: run `make test-long`, or omit -short and pass -run or a longer -timeout")
	}
}

// RunsLong reports whether the long tests run. A plain `go test` omits them, because they exceed its default timeout.
// A TestMain has to parse the flags first.
func RunsLong() bool {
	const defaultTimeout = "10m0s"
	plain := flag.Lookup("test.timeout").Value.String() == defaultTimeout && !selectsByName() && !AllCases()
	return !testing.Short() && !plain
}

func selectsByName() bool { return flag.Lookup("test.run").Value.String() != "" }

// Full marks a test or subtest that repeats others, such as one more row of a matrix. It runs only with LVS_ALL_CASES=1,
// as in `make test-all`. Call it before any setup, and name the tests that cover the same behavior in CI.
func Full(t testing.TB, repeats ...string) {
	t.Helper()
	if !AllCases() {
		t.Attr(FullKey, strings.Join(repeats, ", "))
		t.Skip("repeats another test: run `make test-all`, or set LVS_ALL_CASES=1")
	}
}

// AllCases reports whether the tests marked Full run. A test can use it to choose its number of repetitions.
func AllCases() bool { return allCases }

// allCases is read before a TestMain can clear the environment.
var allCases = os.Getenv("LVS_ALL_CASES") != ""
