package sandbox

import (
	"bytes"
	"context"
	"fmt"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
)

// SystemOutput runs a program of the operating system with the caller's privileges, and returns its standard output. It
// is for the commands that root runs, not for the daemon. It ignores the caller's PATH. The error is fs.ErrNotExist if the
// program is not installed.
func SystemOutput(ctx context.Context, program string, arguments ...string) ([]byte, error) {
	for _, dir := range filepath.SplitList(strings.TrimPrefix(servicePath, "PATH=")) {
		path, err := exec.LookPath(filepath.Join(dir, program))
		if err != nil {
			continue
		}
		var stderr bytes.Buffer
		cmd := exec.CommandContext(ctx, path, arguments...) // #nosec G204 -- the caller's own words
		cmd.Env, cmd.Stderr = []string{servicePath, "LC_ALL=C"}, &stderr
		output, err := cmd.Output()
		if err != nil {
			return nil, fmt.Errorf("%s: %w: %s", program, err, bytes.TrimSpace(stderr.Bytes()))
		}
		return output, nil
	}
	return nil, fmt.Errorf("%s is not installed: %w", program, fs.ErrNotExist)
}
