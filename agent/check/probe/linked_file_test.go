package probe

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestRead_FollowsTheUpdatesOfAConfigMap(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := dir + "/web.json"
	files := NewFiles([]string{path})
	mustSucceed(t, os.Symlink("..data/web.json", path))

	for _, version := range []string{"..1", "..2"} {
		mustSucceed(t, os.Mkdir(filepath.Join(dir, version), 0o755))
		mustSucceed(t, os.WriteFile(filepath.Join(dir, version, "web.json"), []byte(version), 0o644))
		mustSucceed(t, os.Symlink(version, dir+"/..data_tmp"))
		mustSucceed(t, os.Rename(dir+"/..data_tmp", dir+"/..data"))

		if data, err := files.Read(path, 100); err != nil || string(data) != version {
			t.Errorf("read %q, %v; want %q", data, err, version)
		}
	}
}

func TestRead_ConfinesALinkToItsDirectory(t *testing.T) {
	t.Parallel()
	parent := t.TempDir()
	dir := parent + "/pool"
	path := dir + "/web.json"
	files := NewFiles([]string{path})
	mustSucceed(t, os.Mkdir(dir, 0o755))
	mustSucceed(t, os.WriteFile(dir+"/inside", []byte("the list"), 0o644))
	mustSucceed(t, os.WriteFile(parent+"/pool2", []byte("private"), 0o644))
	mustSucceed(t, os.Symlink("..", dir+"/..data"))
	mustSucceed(t, unix.Mkfifo(dir+"/fifo", 0o644))

	for target, want := range map[string]string{
		dir + "/inside":   "the list",
		"../pool2":        "leads outside",
		parent + "/pool2": "leads outside",
		"..data/pool2":    "leads outside",
		"fifo":            "not a regular file",
		"missing":         "no such file",
		"web.json":        "too many links",
	} {
		mustSucceed(t, os.Symlink(target, path))
		got, err := files.Read(path, 100)
		if err != nil {
			got = []byte(err.Error())
		}
		if !strings.Contains(string(got), want) {
			t.Errorf("%s: got %q, want %q", target, got, want)
		}
		mustSucceed(t, os.Remove(path))
	}
}
