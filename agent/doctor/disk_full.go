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
		Remedy:  "Free disk space. `du -xh --threshold=100M /var` shows what uses it",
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

	var what, measure string
	switch {
	case disk.Bavail < disk.Blocks/scarceShare && disk.Bavail*uint64(disk.Bsize) < plentyBytes:
		what, measure = "space", "--threshold=100M"
	case disk.Files > 0 && disk.Ffree < scarceFiles: // file systems without an inode limit report 0
		what, measure = "inodes", "--inodes --threshold=1000"
	default:
		return nil, nil
	}

	usage := fmt.Sprintf(`du -xh %s "$(%s)"`, measure, spec.ShellCommand("stat", "-c", "%m", d.StateDir))
	return spec.Warnings{{
		Object:  spec.Subject{Name: d.StateDir},
		Message: fmt.Sprintf("the file system is almost out of %s, and changes cannot be stored once it is full", what),
		Fix:     spec.FixByRunning("delete or move unneeded files; to find them, run", usage),
		Step:    spec.Inspect("delete or move unneeded files", usage),
	}}, nil
}
