package machine

import (
	"context"
	"crypto/sha256"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab/internal/uml"
)

// machineFiles is what the disk of a machine is made of: the recipe and what it installs.
//
//go:embed build.sh lab.service
var machineFiles embed.FS

// machineImage returns the path of the disk that machines begin with. It is built once a user, in a minute or two, and
// again when its recipe changes. Two who want it at once build it once.
func machineImage(ctx context.Context) (string, error) {
	cache, err := uml.CacheDir()
	if err != nil {
		return "", fmt.Errorf("a machine's disk needs a folder that lasts: %w", err)
	}
	name, err := recipeName()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, name)
	unlock, err := lockFile(ctx, dir+".lock")
	if err != nil {
		return "", err
	}
	defer unlock()
	image := filepath.Join(dir, "disk")
	if _, err := os.Stat(image); err == nil {
		now := time.Now()
		return image, errors.Join(os.Chtimes(dir, now, now), removeOldImages(cache))
	}
	if err := buildImage(ctx, dir); err != nil {
		return "", fmt.Errorf("build the disk of the lab's machines: %w", err)
	}
	return image, nil
}

// recipeName returns a name that changes with what the disk is made of.
func recipeName() (string, error) {
	hash := sha256.New()
	err := fs.WalkDir(machineFiles, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := machineFiles.ReadFile(path)
		_, _ = fmt.Fprintf(hash, "%s %d\n%s", path, len(text), text)
		return err
	})
	if err != nil {
		return "", err
	}
	// The modules are on the disk and have to be those of the kernel that boots.
	modules, err := filepath.Glob("/usr/lib/uml/modules/*")
	_, _ = fmt.Fprintln(hash, modules)
	return fmt.Sprintf("machine-%x", hash.Sum(nil)[:8]), err
}

// lockFile waits until nobody else holds the lock. It lasts until unlock is called or the process ends.
func lockFile(ctx context.Context, path string) (unlock func(), err error) {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	for {
		err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return func() { _ = f.Close() }, nil
		}
		if !errors.Is(err, unix.EWOULDBLOCK) && !errors.Is(err, unix.EINTR) {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", path, err), f.Close())
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return nil, errors.Join(fmt.Errorf("wait for %s: %w", path, context.Cause(ctx)), f.Close())
		}
	}
}

// buildImage makes the folder of an image. It appears when it is complete.
func buildImage(ctx context.Context, dir string) error {
	work, err := os.MkdirTemp(filepath.Dir(dir), "build-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	if err := os.CopyFS(work, machineFiles); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, "bash", "build.sh")
	cmd.Dir = work
	cmd.SysProcAttr = &unix.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return unix.Kill(-cmd.Process.Pid, unix.SIGTERM) }
	var says uml.TailBuffer
	cmd.Stdout, cmd.Stderr = &says, &says
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%w\n%s", err, says.String())
	}
	finished := filepath.Join(work, "finished")
	if err := os.Mkdir(finished, 0o700); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(work, "disk"), filepath.Join(finished, "disk")); err != nil {
		return err
	}
	return os.Rename(finished, dir)
}

// imageLifetime is how long an image is kept that nobody uses: another branch may want it tomorrow.
const imageLifetime = 7 * 24 * time.Hour

// removeOldImages removes what earlier recipes have left.
func removeOldImages(cache string) error {
	images, err := filepath.Glob(filepath.Join(cache, "machine-*"))
	for _, path := range images {
		if info, statErr := os.Stat(path); statErr == nil && time.Since(info.ModTime()) > imageLifetime {
			err = errors.Join(err, os.RemoveAll(path))
		}
	}
	return err
}
