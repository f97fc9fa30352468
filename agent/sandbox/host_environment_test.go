package sandbox

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOnlyAnUnrestrictedRootHookLeavesTheSandbox(t *testing.T) {
	needSwitch(t)
	path := write(t, scriptDir(t), "hook", "")
	for _, granted := range []bool{false, true} {
		s := granting(t, Grant{Program: path, User: "root", HostEnvironment: granted, Calls: []Call{
			{Arguments: []string{"root"}},
			{Arguments: []string{"other"}, User: "daemon"},
			{Arguments: []string{"restricted"}, Capabilities: []string{}},
		}})
		for _, argument := range []string{"root", "other", "restricted"} {
			for _, hook := range []bool{false, true} {
				r, _, err := s.admit(Command{Line: []string{path, argument}, Hook: hook})
				if want := granted && hook && argument == "root"; err != nil || r.onHost != want {
					t.Errorf("granted %t, hook %t, %s: on the host %t, %v", granted, hook, argument, r.onHost, err)
				}
			}
		}
	}
}

func TestHostEnvironmentRequiresRootAndFixedArguments(t *testing.T) {
	t.Parallel()
	for want, g := range map[string]Grant{
		"requires fixed arguments": {User: "root"},
		`set user = "root"`:        {Arguments: []string{}},
		"omit capabilities":        {User: "root", Arguments: []string{}, Capabilities: []string{}},
	} {
		g.Program, g.HostEnvironment = "/bin/true", true
		if got := runScript(t, granting(t, g), waitTimeout, g.Program); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestHookRunsInTheSandboxWithoutSystemd(t *testing.T) {
	needSwitch(t)
	t.Setenv("NOTIFY_SOCKET", "")
	path := write(t, scriptDir(t), "hook", "echo ran; cat; exit 3")
	s := granting(t, Grant{Program: path, User: "root", Arguments: []string{}, HostEnvironment: true})

	var why error
	err := s.Run(t.Context(), Command{Line: []string{path}, Input: []byte("input"), Hook: true, OnSandboxed: func(err error) { why = err }})
	if !strings.HasPrefix(text(err), "exit status 3: ran") || !errors.Is(why, ErrNoSystemd) {
		t.Errorf("got %v, because %v", err, why)
	}
}

func TestUnitConnectsOnlyToItsAgent(t *testing.T) {
	t.Parallel()
	uid, pid := os.Geteuid(), os.Getpid()
	for prefix, want := range map[string]bool{socketPrefix(uid, pid): true, socketPrefix(uid+1, pid): false, socketPrefix(uid, pid+1): false} {
		listener, err := net.Listen("unix", prefix+"test")
		if err != nil {
			t.Fatal(err)
		}
		conn, err := dialAgent(prefix + "test")
		if (err == nil) != want {
			t.Errorf("%s: %v", prefix, err)
		}
		if err == nil {
			_ = conn.Close()
		}
		_ = listener.Close()
	}
}

func TestScriptWithoutShebangRunsInTheShell(t *testing.T) {
	dir := scriptDir(t)
	path := filepath.Join(dir, "plain")
	if err := os.WriteFile(path, []byte(`echo "$#:$1"; exit 3`), 0o755); err != nil {
		t.Fatal(err)
	}
	if got := runScript(t, newSandbox(t, dir, "nobody"), waitTimeout, path, "$PATH; exit 0"); got != "exit status 3: 1:$PATH; exit 0" {
		t.Error(got)
	}
}
