package testmark

import (
	"os"
	"os/exec"
	"testing"
)

// RequiredVariable is 1 where the make targets have installed the prerequisites of the tests, and vouch for them.
const RequiredVariable = "LVS_LAB_REQUIRED"

// required is read before a TestMain can clear the environment.
var required = os.Getenv(RequiredVariable) == "1"

// Unavailable skips a test whose requirement, such as "Terraform 1.14", is missing. `make test` lists the test and the
// requirement. CI fails unless a later stage runs the test.
func Unavailable(t testing.TB, requirement string) {
	t.Helper()
	t.Attr(UnavailableKey, requirement)
	t.Skip("requires " + requirement)
}

// Program returns the path of other software that a test needs, under the first of its names that is installed.
//
// `make test` and a plain `go test` skip the test even if the program exists. They have to pass on any host, whose copy may
// be years old, or a stub that asks for a snap.
func Program(t testing.TB, names ...string) string {
	t.Helper()
	if required || selectsByName() {
		for _, name := range names {
			if path, err := exec.LookPath(name); err == nil {
				return path
			}
		}
	}

	Unavailable(t, names[0]+": run `make test-pr`")
	return ""
}
