package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// SystemOutput runs a program of the operating system as the caller's user, and returns its standard output. The program
// gets CAP_NET_ADMIN and CAP_NET_RAW if the caller has them, so it is for fixed commands only. It ignores the caller's PATH.
// The error is fs.ErrNotExist if the program is not installed.
func SystemOutput(ctx context.Context, program string, arguments ...string) ([]byte, error) {
	for _, dir := range filepath.SplitList(strings.TrimPrefix(servicePath, "PATH=")) {
		path, err := exec.LookPath(filepath.Join(dir, program))
		if err != nil {
			continue
		}

		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, path, arguments...)
		cmd.Env = []string{servicePath, "LC_ALL=C"}
		cmd.Stderr = &stderr
		const network = capabilities(1<<unix.CAP_NET_ADMIN | 1<<unix.CAP_NET_RAW)
		cmd.SysProcAttr = &syscall.SysProcAttr{AmbientCaps: (permittedCapabilities() & network).numbers()}

		output, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %s", program, err, bytes.TrimSpace(stderr.Bytes()))
		}
		return output, nil
	}
	return nil, fmt.Errorf("%s is not installed: %w", program, fs.ErrNotExist)
}
