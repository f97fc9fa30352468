package idiom

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestVariablesOfKeepalivedsUnitAreNamed(t *testing.T) {
	t.Parallel()
	inherited := variablesIn("/env", "DAEMON_ARGS=-D\r\n# OLD=1\r\nRestart=always\r\nEnvironment=\"VIP=a\" TOKEN=secret")
	found := walk(Host{}, []string{"sh", "-c", "date\nping $VIP"}).lostVariables(inherited)

	want := []string{"line 2 uses VIP from /env,", "/env:4 sets TOKEN,"}
	if len(found) != len(want) {
		t.Fatalf("%q, want %q", found, want)
	}
	for i, f := range found {
		if !strings.HasPrefix(f.String(), want[i]) {
			t.Errorf("%q, want %q", f, want[i])
		}
	}
}

func TestScriptWithoutAShebangIsNamed(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "check")
	host := Host{Copies: func(string) []string { return []string{file} }}
	for text, want := range map[string]int{"true\n": 1, "\n#!/bin/sh\n": 1, "\ufeff#!/bin/sh\n": 1, "#!/bin/sh\ntrue\n": 0} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if found := host.Read(Script{Command: []string{"/etc/check"}}).Findings; len(found) != want {
			t.Errorf("%q: %q, want %d findings", text, found, want)
		}
	}
}

func TestOptionDoesNotHideADefaultFile(t *testing.T) {
	t.Parallel()
	found := read(t, rootCheck, "f=/home/app/.my.cnf\nwhile getopts f: o; do f=$OPTARG; done\nmysql --defaults-file=$f")
	if len(found) != 1 || !found[0].Costly || found[0].Line != 3 {
		t.Errorf("%q, want a costly finding in line 3", found)
	}
}
