package main

import (
	"bytes"
	"debug/buildinfo"
	"fmt"
	"runtime/debug"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/version"
)

// licensesOf returns the headings that collect-licenses writes for a program.
func licensesOf(program []byte) []byte {
	info, err := buildinfo.Read(bytes.NewReader(program))
	if err != nil {
		return nil
	}

	text := fmt.Appendf(nil, "===== std@%s: LICENSE =====\n", info.GoVersion)
	for _, module := range info.Deps {
		text = fmt.Appendf(text, "===== %s@%s: LICENSE =====\n", module.Path, module.Version)
	}
	return text
}

func TestVulnerableToolchainsAreRejected(t *testing.T) {
	t.Parallel()
	for toolchain, patched := range map[string]bool{
		"go1.26.8": false, "go1.26.10": false, "go1.27rc1": false, "go1.27.2": false, "devel": false,
		"go1.27.3": true, "go1.27.10": true, "go1.28.0": true,
	} {
		r := &release{goUpgrade: version.GoUpgrade}
		r.checkToolchain("a.zip", &debug.BuildInfo{GoVersion: toolchain})
		if accepted := r.errs == nil; accepted != patched {
			t.Errorf("%s: accepted is %t, want %t: %v", toolchain, accepted, patched, r.errs)
		}
	}
}
