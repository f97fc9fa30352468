package main

import (
	"bytes"
	"fmt"
	"path"
	"runtime/debug"
	"strings"
)

// thirdPartyLicenses is the file that collect-licenses writes.
const thirdPartyLicenses = "THIRD_PARTY_LICENSES"

// checkToolchain checks that a program has the security fixes of its Go series.
func (r *release) checkToolchain(name string, info *debug.BuildInfo) {
	if r.goUpgrade == nil {
		return
	}

	if required := r.goUpgrade(info.GoVersion); required != "" {
		r.errorf("%s: it was built with %s, which has known vulnerabilities: use %s or later", name, info.GoVersion, required)
	}
}

// checkLicenses checks that the files of an archive include a license for Go and for every module in its program.
func (r *release) checkLicenses(name string, info *debug.BuildInfo, all map[string]member) {
	var text []byte
	for file, m := range all {
		if path.Base(file) == thirdPartyLicenses {
			text = m.content
		}
	}

	var missing []string
	for _, module := range append([]*debug.Module{{Path: "std", Version: info.GoVersion}}, info.Deps...) {
		if !bytes.Contains(text, fmt.Appendf(nil, "===== %s@%s: ", module.Path, module.Version)) {
			missing = append(missing, module.Path)
		}
	}
	if missing != nil {
		r.errorf("%s: %s lacks %s", name, thirdPartyLicenses, strings.Join(missing, ", "))
	}
}
