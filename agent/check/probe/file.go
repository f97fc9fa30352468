package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"regexp"
	"strconv"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// maxFileBytes is how much of a tracked file is read, as in keepalived.
	maxFileBytes = 127
	// truncationDelay is how long the notification of a truncation may lag behind the truncation itself.
	truncationDelay = 50 * time.Millisecond
)

// fileValue is all that is kept of the contents of a tracked file, so that no error can reveal them.
type fileValue int

const (
	fileZero fileValue = iota // also a missing file, or one that does not start with a number
	fileNonzero
	fileEmpty
	fileOutOfRange
)

// Check reports why a check script cannot track a file on this director.
func (f *Files) Check(path string) spec.FieldErrors {
	_, err := f.lookup(path)
	if err == nil {
		_, err = readFileValue(path)
	}
	if err != nil {
		return spec.FieldErrors{{Pointer: "/file", Detail: err.Error()}}
	}
	return nil
}

// Read returns at most limit bytes of a tracked file, which may be a symbolic link within its directory.
func (f *Files) Read(path string, limit int64) ([]byte, error) {
	if _, err := f.lookup(path); err != nil {
		return nil, err
	}

	if info, err := os.Lstat(path); err == nil && info.Mode().Type() == fs.ModeSymlink {
		return readLinkedFile(path, limit)
	}
	return hostTree.readRegularFile(path, limit)
}

// probe fails if a tracked file has a nonzero value or cannot be read. The previous value applies while the file is
// being rewritten, and if its number is out of range.
func (f *Files) probe(ctx context.Context, path string) error {
	file, err := f.lookup(path)
	if err != nil {
		return err
	}

	f.watchDirectory(file)
	changed := f.NextChange(path)
	value, err := readFileValue(path)
	if err != nil {
		return err
	}

	nonzero := file.nonzero.Load()
	emptied := value == fileEmpty && nonzero
	midRewrite := emptied && f.rewriting(ctx, file, changed)
	if value != fileOutOfRange && !midRewrite {
		nonzero = value == fileNonzero
		file.nonzero.Store(nonzero)
	}

	if nonzero {
		return fmt.Errorf("%s contains a nonzero number", path)
	}
	return nil
}

// rewriting reports whether a file that was just found empty is only between a truncation and a write, as in
// "echo 1 >file". changed is from before it was read.
func (f *Files) rewriting(ctx context.Context, file *trackedFile, changed <-chan struct{}) bool {
	select {
	case <-time.After(truncationDelay):
	case <-ctx.Done():
	}

	f.readEvents()
	f.mu.Lock()
	defer f.mu.Unlock()
	return file.writing || file.changed != changed
}

// readFileValue reads a tracked file. It does not follow a symbolic link, which could lead to a file that is not
// allowed, and does not open FIFOs or devices, which could block or have side effects.
func readFileValue(path string) (fileValue, error) {
	text, err := hostTree.readRegularFile(path, maxFileBytes)
	switch {
	case err == nil:
		return parseFileValue(text), nil
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, unix.ENOTDIR):
		return fileZero, nil
	case errors.Is(err, fs.ErrPermission):
		return 0, fmt.Errorf("the agent cannot read %s: make it readable by the agent's user, outside /home, /root and /run/user", path)
	}
	return 0, err
}

// fileTree accesses either all files of the host, or those of an os.Root.
type fileTree struct {
	lstat func(string) (fs.FileInfo, error)
	open  func(string, int, fs.FileMode) (*os.File, error)
}

var hostTree = fileTree{os.Lstat, os.OpenFile}

func (t fileTree) readRegularFile(path string, limit int64) ([]byte, error) {
	regular := func(info fs.FileInfo, err error) error {
		if err == nil && !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file: symbolic links, directories, FIFOs and devices cannot be tracked", path)
		}
		return err
	}
	if err := regular(t.lstat(path)); err != nil {
		return nil, err
	}

	// The flags and the second test cover a file that was replaced in the meantime.
	file, err := t.open(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }() // it was only read

	if err := regular(file.Stat()); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(file, limit))
}

// leadingNumber matches what strtol(3) reads with base 0: a hexadecimal, octal or decimal integer.
var leadingNumber = regexp.MustCompile(`^[ \t-\r]*([+-]?(?:0[xX][0-9a-fA-F]+|0[0-7]*|[1-9][0-9]*))`)

// parseFileValue classifies the start of a file as keepalived does, whose range includes 2^31.
func parseFileValue(text []byte) fileValue {
	if len(text) == 0 {
		return fileEmpty
	}

	number := leadingNumber.FindSubmatch(text)
	if number == nil {
		return fileZero
	}

	switch n, err := strconv.ParseInt(string(number[1]), 0, 64); {
	case err != nil, n < math.MinInt32, n > math.MaxInt32+1:
		return fileOutOfRange
	case n == 0:
		return fileZero
	}
	return fileNonzero
}
