package machine

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// LinkUnpacked mounts a directory of unpacked Debian packages, and links its programs and libraries into /usr. That is much
// faster than installing them. The links work until the VM reboots.
func (m *Machine) LinkUnpacked(ctx context.Context, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	if _, err := os.Stat(dir); err != nil {
		return fmt.Errorf("%w: run make lab-tools", err)
	}
	at := "/opt/" + filepath.Base(dir)
	if err := m.Mount(ctx, dir, at); err != nil {
		return err
	}
	_, err = m.Output(ctx, "sh", "-ec", `for d in "$0"/usr/*bin "$0"/usr/lib*; do [ ! -d "$d" ] || cp -rsn "$d" /usr/; done`, at)
	return err
}
