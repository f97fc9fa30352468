package sandbox

import (
	"fmt"
	"strings"
	"testing"
)

func TestEachCallHasItsOwnRights(t *testing.T) {
	needSwitch(t)
	path := write(t, scriptDir(t), "granted", printPrivileges)
	s := granting(t, Grant{Program: path, User: "daemon", Capabilities: []string{"net_admin"}, Calls: []Call{
		{Arguments: []string{}},
		{Arguments: []string{"start", "a"}, User: "root"},
		{Arguments: []string{"status", "b"}, Capabilities: []string{}},
		{Arguments: []string{"stop"}, User: "no-such-user"},
	}})
	place := fmt.Sprintf("agent.hcl:1: program %q: ", path)
	rejected := place + "the command's arguments are not allowed: use those that arguments or an allow block lists there"
	noUser := place + `the user "no-such-user", which runs scripts, does not exist on this director: create it, or use another user`
	for arguments, want := range map[string]string{
		"":          "exit status 1: daemon 1000",
		"start a":   "exit status 1: root 1000",
		"status b":  "exit status 1: daemon",
		"stop":      noUser,
		"start":     rejected,
		"start b":   rejected,
		"start a b": rejected,
	} {
		line := append([]string{path}, strings.Fields(arguments)...)
		if got, _, _ := strings.Cut(runScript(t, s, waitTimeout, line...), " (run"); got != want {
			t.Errorf("%q: got %s, want %s", arguments, got, want)
		}
	}
	if errs := s.GrantErrors(); len(errs) != 1 || errs[0].Error() != noUser {
		t.Errorf("got %v, want %s", errs, noUser)
	}
}

func TestAmbiguousCallsAllowNothing(t *testing.T) {
	t.Parallel()
	a, b := Call{Arguments: []string{"a"}}, Call{Arguments: []string{"b"}}
	for want, g := range map[string]Grant{
		"it has both arguments and allow blocks: move arguments into an allow block":                     {Arguments: []string{}, Calls: []Call{a}},
		"an allow block has no argument list: write arguments = [] to allow a command without arguments": {Calls: []Call{a, {}}},
		`two allow blocks have the same arguments: remove one`:                                           {Calls: []Call{a, b, b}},
	} {
		g.Program, want = "/bin/true", `agent.hcl:1: program "/bin/true": `+want
		s := granting(t, g)
		if errs := s.GrantErrors(); len(errs) != 1 || errs[0].Error() != want {
			t.Errorf("got %v, want %s", errs, want)
		}
		if got := runScript(t, s, waitTimeout, "/bin/true", "a"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
