// Package truststore provides the host's current CA certificates. crypto/x509 reads them only once per process, so the
// agent would miss a CA rotation. The package depends on no other part of the agent.
package truststore

import (
	"cmp"
	"crypto/x509"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// pollInterval is the minimum time between two checks for changes.
const pollInterval = time.Second

var system store

// Pool returns the system's CAs. The result is never nil, and must not be modified.
func Pool() *x509.CertPool { return system.current() }

// Reload makes the next call of Pool read all files. Otherwise Pool detects only changes of a bundle, and files that
// are added to or removed from a directory.
func Reload() { system.outdated.Store(true) }

// store caches the CAs. pool is nil only before the first read, and is replaced but never modified.
type store struct {
	pool     atomic.Pointer[x509.CertPool]
	outdated atomic.Bool

	// mu guards the remaining fields, and is held while the files are read.
	mu       sync.Mutex
	polled   time.Time
	versions []version
}

func (s *store) current() *x509.CertPool {
	if pool := s.pool.Load(); pool == nil {
		s.mu.Lock()
	} else if !s.mu.TryLock() {
		return pool // a slow disk delays only one caller
	}
	defer s.mu.Unlock()

	if s.outdated.Swap(false) {
		s.polled = time.Time{}
		s.versions = nil
	}
	if time.Since(s.polled) >= pollInterval {
		s.refresh()
		s.polled = time.Now()
	}
	return s.pool.Load()
}

// refresh keeps the previous CAs while the store is empty or unreadable, as it can be during an update.
func (s *store) refresh() {
	bundles, directories := locations()
	versions := versionsOf(slices.Concat(bundles, directories))
	if slices.Equal(versions, s.versions) {
		return
	}

	pool, err := read(bundles, directories)
	usable := err == nil && !pool.Equal(x509.NewCertPool())
	if usable || s.pool.Load() == nil {
		s.pool.Store(pool)
	}
	if err == nil {
		s.versions = versions
	}
}

// locations returns the paths that crypto/x509 uses on Linux.
func locations() (bundles, directories []string) {
	directories = filepath.SplitList(cmp.Or(os.Getenv("SSL_CERT_DIR"), "/etc/ssl/certs:/etc/pki/tls/certs"))
	if file := os.Getenv("SSL_CERT_FILE"); file != "" {
		return []string{file}, directories
	}
	return []string{
		"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
		"/etc/pki/tls/cacert.pem", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
	}, directories
}

// version identifies the contents of a file or directory. It is zero for a missing one.
type version struct {
	inode   uint64
	size    int64
	changed syscall.Timespec
}

func versionsOf(paths []string) []version {
	versions := make([]version, len(paths))
	for i, path := range paths {
		if info := new(syscall.Stat_t); syscall.Stat(path, info) == nil {
			versions[i] = version{info.Ino, info.Size, info.Ctim}
		}
	}
	return versions
}

// read returns the certificates of the first readable bundle and of all directories. After an error, some may be missing.
func read(bundles, directories []string) (pool *x509.CertPool, failure error) {
	pool = x509.NewCertPool()
	seen := map[string]bool{} // a directory has several links to each file
	add := func(path string) bool {
		data, err := readRegular(path)
		failure = cmp.Or(failure, transient(err))
		if !seen[string(data)] {
			seen[string(data)] = true
			pool.AppendCertsFromPEM(data)
		}
		return err == nil
	}

	for _, bundle := range bundles {
		if add(bundle) {
			break
		}
	}

	for _, directory := range directories {
		entries, err := os.ReadDir(directory)
		failure = cmp.Or(failure, transient(err))
		for _, entry := range entries {
			add(filepath.Join(directory, entry.Name()))
		}
	}

	return pool, failure
}

func readRegular(path string) ([]byte, error) {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return nil, cmp.Or(err, fs.ErrInvalid)
	}
	return os.ReadFile(path)
}

// transient returns err if a retry may succeed. A trust store often has broken links and private files.
func transient(err error) error {
	if errno, _ := errors.AsType[syscall.Errno](err); errno.Temporary() || errno == syscall.EIO || errno == syscall.ENOMEM {
		return err
	}
	return nil
}
