package ipvs

import (
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
)

// Modules lists the built-in and loadable IPVS modules without their ip_vs_ prefix, such as rr and pe_sip. It is nil if
// they are unknown.
type Modules []string

// Has reports whether a module is built in or loadable. It returns true if that is unknown.
func (m Modules) Has(name string) bool { return m == nil || slices.Contains(m, name) }

// LocalModules caches the modules of the running kernel until depmod(8) rewrites its lists. It is safe for concurrent use.
type LocalModules struct {
	mu     sync.Mutex
	listed [2]time.Time // modification times of the cached lists
	read   Modules
}

// Read returns the modules without loading any.
func (m *LocalModules) Read() (Modules, error) {
	var name unix.Utsname
	if err := unix.Uname(&name); err != nil {
		return nil, fmt.Errorf("read the kernel's release: %w", err)
	}
	return m.in(os.DirFS("/"), unix.ByteSliceToString(name.Release[:])), nil
}

// in returns the modules of a release.
func (m *LocalModules) in(root fs.FS, release string) Modules {
	m.mu.Lock()
	defer m.mu.Unlock()

	var listed [2]time.Time
	for i, list := range kmod.Lists(release) {
		if file, err := fs.Stat(root, list); err == nil {
			listed[i] = file.ModTime()
		}
	}

	if listed != m.listed {
		m.read = modulesIn(root, release)
		m.listed = listed
	}
	return m.read
}

func modulesIn(root fs.FS, release string) Modules {
	files := kmod.Files(root, release)
	if files == nil {
		return nil
	}

	// The result is not nil even if it is empty, because nil means unknown.
	all := Modules{}
	for module := range files {
		if name, isIPVS := strings.CutPrefix(module, "ip_vs_"); isIPVS {
			all = append(all, strings.Clone(name)) // a substring would keep the whole list in memory
		}
	}
	slices.Sort(all)
	return all
}
