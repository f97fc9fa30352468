package lab

import (
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
)

// Installed returns an error with the install command if a program that is needed to boot a guest is missing.
func Installed() error { return checkInstalled(guestPackages()) }

// guestPackages returns the packages of the programs that boot a guest.
func guestPackages() map[string]string {
	return map[string]string{
		"linux.uml": "user-mode-linux",
		"modprobe":  "kmod",
		"ip":        "iproute2",
		"busybox":   "busybox-static",
		"gcc":       "gcc libc6-dev",
	}
}

// checkInstalled returns an error that names the packages of missing programs.
func checkInstalled(packages map[string]string) error {
	var missing []string
	for program, name := range packages {
		if !isInstalled(program) {
			missing = append(missing, name)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	slices.Sort(missing)
	return fmt.Errorf("missing here: apt-get install %s", strings.Join(missing, " "))
}

// isInstalled reports whether a program is in PATH or in an sbin directory.
func isInstalled(program string) bool {
	for _, name := range []string{program, "/usr/sbin/" + program, "/sbin/" + program} {
		if _, err := exec.LookPath(name); err == nil || errors.Is(err, exec.ErrDot) {
			return true
		}
	}
	return false
}
