package version

import (
	_ "embed" // for patchedGo
	"go/version"
	"strings"
)

// patchedGo has, for each Go series, oldest first, the first release without a known vulnerability that affects the binaries.
// With an earlier one, a client without a token can crash the agent through HTTP/2 (GO-2026-6617). The makefiles read the
// same file.
//
//go:embed patched-go
var patchedGo string

// GoUpgrade returns the Go release with the security fixes that a toolchain lacks, or "" if it has them. The toolchain is
// named as by runtime.Version. A series that is not listed must be newer than all that are.
func GoUpgrade(toolchain string) string {
	release, _, _ := strings.Cut(toolchain, " ") // a vendor or experiments may follow

	var required string
	for _, required = range strings.Fields(patchedGo) {
		if version.Lang(required) == version.Lang(release) {
			break
		}
	}

	if version.Compare(release, required) >= 0 {
		return ""
	}
	return required
}
