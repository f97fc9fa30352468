// Package testmark marks the tests that a run may omit. The make targets count these tests and treat any other skipped
// test as a failure.
package testmark

import "testing"

// Keys of the attributes that record in `go test -json` output why a test was skipped.
const (
	LongKey        = "long"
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

// Unavailable skips a test whose requirement, such as "Terraform 1.14", is missing from a supported development setup.
// The summary of the run names the test and the requirement.
func Unavailable(t testing.TB, requirement string) {
	t.Helper()
	t.Attr(UnavailableKey, requirement)
	t.Skip("requires " + requirement)
}
