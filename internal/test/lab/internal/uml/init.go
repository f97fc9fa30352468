package uml

import (
	_ "embed"
	"strings"
)

// InitPrologue begins the init script of a kernel that uses the host's root file system. It mounts the kernel's file
// systems and loads IPVS.
//
//go:embed boot/kernel.sh
var InitPrologue []byte

// Quote returns s as one word of a shell command.
func Quote(s string) string {
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}
