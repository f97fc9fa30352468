package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"slices"
	"strings"
)

// Installed returns an error with the install command if a program that is needed to boot a guest is missing.
func Installed() error { return checkInstalled(guestPackages()) }

// TryGuest returns why no guest runs on this host. Installed programs are not enough: a container may forbid ptrace, or
// mount /dev/shm with noexec.
func TryGuest(ctx context.Context) error {
	if err := missingPrograms([]Need{NeedGuest, NeedIPVSAdm}); err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	status, err := Guest{}.Run(ctx, io.Discard, "test", "-e", ipvsTable)
	if err == nil && status != 0 {
		return errors.New("the guest kernel has no IPVS")
	}
	return err
}

// TryHost returns why this host's own kernel cannot run directors that balance connections.
func TryHost() error {
	needs := []Need{NeedIPVS, NeedIPVSAdm}
	if err := missingInKernel(needs); err != nil {
		return err
	}
	return missingPrograms(needs)
}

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
	return fmt.Errorf("programs are missing; on Debian, run apt-get install %s", strings.Join(missing, " "))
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
