package filecache

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyAnUnchangedFileOutlastsALackOfResources(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		err            error
		changes, stays bool
	}{
		"no descriptors":       {err: syscall.EMFILE, stays: true},
		"none on the host":     {err: syscall.ENFILE, stays: true},
		"no memory":            {err: syscall.ENOMEM, stays: true},
		"the file has changed": {err: syscall.EMFILE, changes: true},
		"it is unreadable":     {err: syscall.EACCES},
	} {
		path := filepath.Join(t.TempDir(), "ca.pem")
		write := func(text string) {
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		write("trusted")

		var failure error
		cache, _ := New(func() (bool, error) {
			if failure != nil {
				return false, fmt.Errorf("read the file: %w", failure)
			}
			return true, nil
		}, func(error) {}, path)

		if tt.changes {
			write("revoked since")
		}
		failure = tt.err
		for range 2 {
			if err := cache.Reload(); cache.Get() != tt.stays || (err == nil) != tt.stays {
				t.Errorf("%s: the value stays: %t, with the error %v", name, cache.Get(), err)
			}
		}

		failure = nil
		if err := cache.Reload(); err != nil || !cache.Get() {
			t.Errorf("%s: it does not recover: %v", name, err)
		}
	}
}

func TestAnUnchangedFileIsRarelyReadAgain(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "ca.pem")

	synctest.Test(t, func(t *testing.T) {
		var reads int
		var failure error
		cache, _ := New(func() (int, error) { reads++; return reads, failure }, func(error) {}, path)

		wantReads := func(when string, during time.Duration, want int) {
			t.Helper()
			before := reads
			for range during / RetryInterval {
				time.Sleep(RetryInterval)
				cache.Get()
			}
			if reads-before != want {
				t.Errorf("%s: %d reads in %s, want %d", when, reads-before, during, want)
			}
		}

		wantReads("after the first read", maxAge, 1)
		wantReads("later", 2*maxAge, 2)

		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
		wantReads("after a change", 5*RetryInterval, 2)

		failure = syscall.EACCES
		_ = cache.Reload()
		wantReads("after an error", 5*RetryInterval, 5)
	})
}
