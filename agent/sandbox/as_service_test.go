package sandbox

import (
	"errors"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"
)

// A caller that is not root keeps its own privileges.
func TestAsServiceTakesOnItsRights(t *testing.T) {
	dir := scriptDir(t)
	unit := "#!/bin/sh\n/bin/cat <<'X'\nLoadState=loaded\nUser=nobody\nSupplementaryGroups=daemon\n" +
		"AmbientCapabilities=cap_net_admin\nCapabilityBoundingSet=cap_net_admin cap_net_raw\nX\n"
	private, shared := filepath.Join(dir, "private"), filepath.Join(dir, "shared")
	for path, text := range map[string]string{filepath.Join(dir, "systemctl"): unit, private: "", shared: ""} {
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir)
	root := os.Geteuid() == 0
	if root {
		group, err := user.LookupGroup("daemon")
		if err != nil {
			t.Fatal(err)
		}
		gid, _ := strconv.Atoi(group.Gid)
		if err := errors.Join(os.Chown(shared, 0, gid), os.Chmod(shared, 0o640)); err != nil {
			t.Fatal(err)
		}
	}
	name := ""
	err := AsService(t.Context(), func(user string) {
		name = user
		if _, err := os.ReadFile(private); errors.Is(err, fs.ErrPermission) != root {
			t.Errorf("read a private file: %v", err)
		}
		if _, err := os.ReadFile(shared); err != nil {
			t.Errorf("read a file of its group: %v", err)
		}
		if has := permittedCapabilities(); root && has != 1<<unix.CAP_NET_ADMIN {
			t.Errorf("it has %v", has.names())
		}
	})
	want := "nobody"
	if !root {
		want = (*account)(nil).String()
	}
	if err != nil || name != want {
		t.Errorf("called as %q, %v", name, err)
	}
	if _, err := os.ReadFile(private); err != nil {
		t.Errorf("after that: %v", err)
	}
}
