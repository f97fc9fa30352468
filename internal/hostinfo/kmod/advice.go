package kmod

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// InstallAdvice returns an instruction that installs the running kernel's network modules.
func InstallAdvice() string { return oneLine(InstallFix()) }

func oneLine(fix string) string { return strings.Replace(fix, ":\n", " ", 1) }

// InstallFix is InstallAdvice with the command on its own line, for the end of a warning's fix.
func InstallFix() string { return installAdvice(os.DirFS("/")) }

// installAdvice names packages with the kernel's release. Without it, they would install modules for the newest kernel.
func installAdvice(root fs.FS) string {
	kernel := release(root)
	ids := distributionIDs(root)
	switch {
	case slices.Contains(ids, "ubuntu") && strings.HasSuffix(kernel, "-kvm"):
		// This kernel is built without IPVS.
		return "fail over and boot the generic kernel instead of " + kernel + "; to install it, run:\napt install linux-generic"
	case slices.Contains(ids, "ubuntu"):
		return fmt.Sprintf("install linux-modules-extra-%s if it exists, and run:\napt install --reinstall linux-modules-%[1]s", kernel)
	case slices.Contains(ids, "debian"):
		return "run:\napt install --reinstall linux-image-" + kernel
	case strings.Contains(kernel, "uek"), strings.Contains(kernel, "amzn"):
		// These kernels have their own package names, so they get the general advice.
	case slices.Contains(ids, "rhel"), slices.Contains(ids, "fedora"):
		return fmt.Sprintf("run:\ndnf install kernel-modules-%s kernel-modules-extra-%[1]s", kernel)
	}
	return fmt.Sprintf("install the package with the modules of kernel %s on the host", kernel)
}

// distributionIDs returns ID and ID_LIKE of os-release(5).
func distributionIDs(root fs.FS) (ids []string) {
	text, err := fs.ReadFile(root, "etc/os-release")
	if err != nil {
		text, _ = fs.ReadFile(root, "usr/lib/os-release") // without either, the distribution is unknown
	}

	for line := range strings.Lines(string(text)) {
		if key, value, _ := strings.Cut(strings.TrimSpace(line), "="); key == "ID" || key == "ID_LIKE" {
			ids = append(ids, strings.Fields(strings.Trim(value, `"'`))...)
		}
	}
	return ids
}
