package doctor

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A disk is nearly full when its free space is below both 1/scarceShare of its size and plentyBytes.
const (
	scarceShare = 20
	plentyBytes = 1 << 30
	scarceFiles = 1000
)

func diskFull() Cause {
	return Cause{
		Name:    "disk_full",
		Symptom: "Changes fail with HTTP 507, or soon will: the disk is full",
		Remedy:  "Free disk space, for example with `journalctl --vacuum-size=500M` or `apt clean`",
		Free:    true,
		find:    findDiskFull,
	}
}

func findDiskFull(_ context.Context, d *Director) (spec.Warnings, error) {
	var disk unix.Statfs_t
	switch err := unix.Statfs(d.StateDir, &disk); {
	case errors.Is(err, unix.ENOENT):
		return nil, nil // no agent has run here
	case err != nil:
		return nil, fmt.Errorf("check the free disk space of %s: %w", d.StateDir, err)
	}

	what := ""
	switch {
	case disk.Bavail < disk.Blocks/scarceShare && disk.Bavail*uint64(disk.Bsize) < plentyBytes:
		what = "space"
	case disk.Files > 0 && disk.Ffree < scarceFiles: // file systems without an inode limit report 0
		what = "inodes"
	default:
		return nil, nil
	}

	return spec.Warnings{{
		Object:  spec.Subject{Name: d.StateDir},
		Message: fmt.Sprintf("the file system is almost out of %s, and changes cannot be stored once it is full", what),
		Fix:     spec.FixByRunning("delete unneeded files, for example with", "journalctl --vacuum-size=500M"),
	}}, nil
}
