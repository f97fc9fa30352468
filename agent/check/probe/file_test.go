package probe

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trackFile returns Files that allow one file, which does not exist yet.
func trackFile(t *testing.T) (files *Files, path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "maintenance")
	files = NewFiles([]string{path})
	t.Cleanup(func() { mustSucceed(t, files.Close()) })
	return files, path
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantFileResult(t *testing.T, files *Files, path, want string) {
	t.Helper()
	if got := text(Network{Files: files}.Script(t.Context(), spec.CheckScript{File: path})); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestFileValuesAreThoseOfStrtol(t *testing.T) {
	t.Parallel()
	for want, texts := range map[fileValue][]string{
		fileEmpty:      {""},
		fileZero:       {"0", "0\n", "\n", "-0", "000", "down", "x1", "0x", "0x0", "08", "0.5", "- 1", "0b1", "0_1", "0 1", "\x001"},
		fileNonzero:    {"1", "1\n", " \t\n\v\f\r1", "-1", "+7", "0xA", "010", "1 reason", "1_000", "2147483648", "-2147483648"},
		fileOutOfRange: {"2147483649", "-2147483649", "99999999999999999999"},
	} {
		for _, text := range texts {
			if got := parseFileValue([]byte(text)); got != want {
				t.Errorf("%q is %d, want %d", text, got, want)
			}
		}
	}
}

func TestTrackedFileFailsOnlyWithANonzeroNumber(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	fails := path + " contains a nonzero number"
	wantFileResult(t, files, path, "passed")
	for _, step := range [][2]string{
		{"4711 secret", fails}, {"9999999999", fails}, {"", "passed"}, {"9999999999", "passed"}, {"-1", fails}, {"down", "passed"},
	} {
		mustSucceed(t, os.WriteFile(path, []byte(step[0]), 0o644))
		files.readEvents()
		wantFileResult(t, files, path, step[1])
	}
}

// "echo 1 >file" empties the file first. A director that is out must not come back for that moment.
func TestTrackedFileKeepsItsValueWhileItIsRewritten(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	fails := path + " contains a nonzero number"
	mustSucceed(t, os.WriteFile(path, []byte("1"), 0o644))
	wantFileResult(t, files, path, fails)
	file, err := os.Create(path)
	mustSucceed(t, err)
	wantFileResult(t, files, path, fails)
	changed := files.NextChange(path)
	mustSucceed(t, file.Close())
	<-changed
	wantFileResult(t, files, path, "passed")
}

func TestOnlyAllowedRegularFilesAreRead(t *testing.T) {
	t.Parallel()
	files, path := trackFile(t)
	other := path + ".other"
	mustSucceed(t, os.WriteFile(other, []byte("0"), 0o644))
	rejects := func(path, want string) {
		t.Helper()
		wantFileResult(t, files, path, want)
		if errs := files.Check(path); len(errs) != 1 || errs[0] != (spec.FieldError{Pointer: "/file", Detail: want}) {
			t.Errorf("Check returns %v, want %s", errs, want)
		}
	}
	const unlisted = " is not a tracked file on this director: add it to tracked_files in agent.hcl, and run systemctl reload lvs-agent"
	rejects(other, other+unlisted)
	rejects(path+".missing", path+".missing"+unlisted)
	for _, create := range []func() error{
		func() error { return os.Symlink(other, path) },
		func() error { return unix.Mkfifo(path, 0o644) },
		func() error { return os.Mkdir(path, 0o755) },
	} {
		mustSucceed(t, create())
		rejects(path, path+" is not a regular file: symbolic links, directories, FIFOs and devices cannot be tracked")
		mustSucceed(t, os.Remove(path))
	}
	files.Allow([]string{other})
	wantFileResult(t, files, other, "passed")
	rejects(path, path+unlisted)
}
