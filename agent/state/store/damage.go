package store

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
)

// DamagedError indicates that the state file is corrupt. The file is neither used nor modified.
type DamagedError struct {
	Path string
	// Aside is the file's new path after SetAside, or "".
	Aside string
	// Reason is what is wrong with the file.
	Reason string
}

// Error describes the problem and its fix.
func (e *DamagedError) Error() string {
	what := e.Path + " is damaged"
	if e.Aside != "" {
		what += " (it is kept as " + e.Aside + ")"
	}
	return fmt.Sprintf("%s: %s: restore a backup with lvs-agent restore --from BACKUP, or start with an empty state with lvs-agent restore --empty", what, e.Reason)
}

// asideSuffix separates the name of a file that was set aside from its timestamp.
const asideSuffix = ".damaged-"

// SetAside renames the damaged file. Open returns a DamagedError until Restore has replaced the file, so that no agent
// starts with an empty state by accident.
func (e *DamagedError) SetAside() error {
	if e.Aside != "" {
		return nil
	}

	aside := unusedName(e.Path + asideSuffix + time.Now().UTC().Format("20060102T150405Z"))
	if err := os.Rename(e.Path, aside); err != nil {
		return fmt.Errorf("set the damaged file aside: %w", err)
	}
	e.Aside = aside
	return newfile.SyncDir(filepath.Dir(e.Path))
}

// lastSetAside returns the file that was last set aside from path, or "".
func lastSetAside(path string) string {
	entries, err := os.ReadDir(filepath.Dir(path))
	if err != nil {
		return "" // Open reports the error
	}

	prefix := filepath.Base(path) + asideSuffix
	var aside []string
	for _, e := range entries {
		if len(e.Name()) > len(prefix) && e.Name()[:len(prefix)] == prefix {
			aside = append(aside, filepath.Join(filepath.Dir(path), e.Name()))
		}
	}

	if aside == nil {
		return ""
	}
	return slices.Max(aside)
}

// unusedName returns the name, or the name with a number if there is such a file.
func unusedName(name string) string {
	for n, candidate := 2, name; ; n++ {
		if _, err := os.Lstat(candidate); err != nil {
			return candidate
		}
		candidate = fmt.Sprintf("%s-%d", name, n)
	}
}
