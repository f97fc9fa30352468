package uml

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

//go:embed boot/ptrace.c
var ptraceSource []byte

//go:embed boot/image.c
var imageSource []byte

//go:embed boot/fault.c
var faultSource []byte

//go:embed boot/clock.c
var clockSource []byte

//go:embed boot/reboot.c
var rebootSource []byte

func librarySource() []byte {
	return slices.Concat(ptraceSource, imageSource, faultSource, clockSource, rebootSource)
}

// PtraceLibrary returns the path of the library that is preloaded into the guest kernel; see the C files in boot. It is
// cached per user and recompiled when its source changes. Without a cache directory, it is compiled into fallback.
func PtraceLibrary(ctx context.Context, fallback string) (string, error) {
	sum := sha256.Sum256(librarySource())
	name := "ptrace-" + hex.EncodeToString(sum[:8]) + ".so"
	dir, err := CacheDir()
	if err != nil {
		dir = fallback
	}
	library := filepath.Join(dir, name)
	if _, err := os.Stat(library); err == nil {
		return library, nil
	}
	if err := compile(ctx, library); err != nil {
		return "", fmt.Errorf("compile the guest's ptrace: %w", err)
	}
	return library, nil
}

// CacheDir returns the lab's cache directory, creating it if necessary.
func CacheDir() (string, error) {
	dir, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir = filepath.Join(dir, "lvs-lab")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	probe, err := os.CreateTemp(dir, "writable-")
	if err != nil {
		return "", err
	}
	return dir, errors.Join(probe.Close(), os.Remove(probe.Name()))
}

// compile builds the library in a temporary file and renames it, so that concurrent builds are safe.
func compile(ctx context.Context, library string) error {
	work, err := os.MkdirTemp(filepath.Dir(library), "compile-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	source, object := filepath.Join(work, "ptrace.c"), filepath.Join(work, "ptrace.so")
	if err := os.WriteFile(source, librarySource(), 0o600); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "gcc", "-O2", "-Wall", "-fno-stack-protector", "-shared", "-fPIC", "-o", object, source)
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, output)
	}
	return os.Rename(object, library)
}
