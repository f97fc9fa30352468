// Package version determines a program's version, and whether its Go toolchain is patched.
package version

import (
	"regexp"
	"runtime/debug"
	"strings"
)

// unset is what programs have where the linker sets their version.
const unset = "dev"

// Of returns the version that the linker set, if it did. Otherwise Go's build information has one when the program was
// installed with go install or built in a clone.
func Of(linked string) string {
	info, ok := debug.ReadBuildInfo()
	if linked != unset || !ok {
		return linked
	}
	return ofModule(info.Main.Version)
}

// ofModule returns the version of a module as releases write it: without the v.
func ofModule(version string) string {
	if number, ok := strings.CutPrefix(version, "v"); ok {
		return number
	}
	return unset // "(devel)", or nothing
}

// Oldest is the oldest release that works with this one, as a partner, an agent or the predecessor in an in-place upgrade.
const Oldest = "0.10.0"

var unsupported = regexp.MustCompile(`^v?0\.[1-9]\.`)

// IsUnsupported reports whether a version is a release before Oldest. A build without a release number is not, such as "dev" or
// Go's pseudo-version 0.0.0-TIME-COMMIT.
func IsUnsupported(version string) bool { return unsupported.MatchString(version) }
