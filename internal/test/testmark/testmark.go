// Package testmark marks the tests that a run may omit. The make targets count these tests and treat any other skipped
// test as a failure.
package testmark

import (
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

// Long marks a test or subtest as long: `go test -short`, and therefore `make test`, leaves it to `make test-long`.
// Call it before any setup.
func Long(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Attr(LongKey, "true")
		t.Skip("long test: run `make test-long`, or omit -short")
	}
}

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

// Unavailable skips a test whose requirement, such as "Terraform 1.14", is missing from a supported development setup.
// The summary of the run names the test and the requirement.
func Unavailable(t testing.TB, requirement string) {
	t.Helper()
	t.Attr(UnavailableKey, requirement)
	t.Skip("requires " + requirement)
}
