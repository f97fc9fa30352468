package ipvs

import (
	"bufio"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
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
	for i, list := range lists(release) {
		if file, err := fs.Stat(root, list); err == nil {
			listed[i] = file.ModTime()
		}
	}
	if listed != m.listed {
		m.read, m.listed = modulesIn(root, release), listed
	}
	return m.read
}

// lists returns the files that list the built-in and the loadable modules of a release.
func lists(release string) [2]string {
	of := path.Join("lib/modules", release)
	return [2]string{path.Join(of, "modules.builtin"), path.Join(of, "modules.dep")}
}

// modulesIn reads the module lists of a release. Without them the modules are unknown: the kernel may have everything built
// in, and its loaded modules do not show which others it could load.
func modulesIn(root fs.FS, release string) Modules {
	all := Modules{} // not nil
	for _, list := range lists(release) {
		found, err := names(root, list)
		if err != nil {
			return nil
		}
		all = append(all, found...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// names returns the IPVS modules in a list whose lines start with a file name: kernel/net/netfilter/ipvs/ip_vs_rr.ko.xz:
// kernel/net/netfilter/ipvs/ip_vs.ko.xz.
func names(root fs.FS, list string) ([]string, error) {
	file, err := root.Open(list)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read
	var found []string
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<20) // some modules have very long dependency lists
	for lines.Scan() {
		module, _, _ := strings.Cut(lines.Text(), ":")
		name, _, isModule := strings.Cut(path.Base(module), ".ko")
		if part, ok := strings.CutPrefix(name, "ip_vs_"); ok && isModule {
			found = append(found, part)
		}
	}
	return found, lines.Err()
}
