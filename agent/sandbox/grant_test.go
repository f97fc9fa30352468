package sandbox

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// granting returns a sandbox with grants. The programs are outside its scripts.directory.
func granting(t *testing.T, grants ...Grant) *Sandbox {
	t.Helper()
	for i := range grants {
		if grants[i].Place == "" {
			grants[i].Place = fmt.Sprintf("agent.hcl:%d", i+1)
		}
	}
	s := New(Config{
		Directory: scriptDir(t), User: "nobody", Grants: grants,
		Limits: Limits{CPUTime: spec.Duration(time.Minute), Memory: 1 << 30, Processes: 10_000},
	})
	t.Cleanup(func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	})
	return s
}

// needSwitch skips a test that runs programs as other users.
func needSwitch(t *testing.T) {
	t.Helper()
	if !maySwitchUser() || !permittedCapabilities().has(unix.CAP_NET_ADMIN) {
		testmark.Unavailable(t, "root")
	}
}

// printPrivileges prints the user and the capabilities of a program's child.
const printPrivileges = `sh -c 'echo "$(id -un) $(sed -n "s/^CapEff:.0*//p" /proc/$$/status)"'; exit 1`

func TestGrantedProgramHasItsRights(t *testing.T) {
	needSwitch(t)
	all := fmt.Sprintf("%x", uint64(permittedCapabilities()&boundingSet()))
	for name, tt := range map[string]struct {
		grant Grant
		want  string
	}{
		"nothing but its place":     {Grant{}, "nobody "},
		"a user":                    {Grant{User: "daemon"}, "daemon "},
		"capabilities":              {Grant{Capabilities: []string{"net_admin", "CAP_KILL"}}, "nobody 1020"},
		"both":                      {Grant{User: "daemon", Capabilities: []string{"net_admin"}}, "daemon 1000"},
		"root":                      {Grant{User: "root"}, "root " + all},
		"root with capabilities":    {Grant{User: "root", Capabilities: []string{"net_admin"}}, "root 1000"},
		"root without capabilities": {Grant{User: "root", Capabilities: []string{}}, "root "},
	} {
		t.Run(name, func(t *testing.T) {
			dir := scriptDir(t)
			tt.grant.Program = write(t, dir, "granted", printPrivileges)
			s := granting(t, tt.grant)
			if errs := s.GrantErrors(); errs != nil {
				t.Error(errs)
			}
			if errs := s.Check(Command{Line: []string{tt.grant.Program}}); errs != nil {
				t.Error(errs)
			}
			got, _, _ := strings.Cut(runScript(t, s, waitTimeout, tt.grant.Program), " (run")
			if diff := cmp.Diff(strings.TrimSpace("exit status 1: "+tt.want), got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// An API client can choose among programs, but cannot extend a grant to another program.
func TestOthersGetNothingFromAGrant(t *testing.T) {
	needSwitch(t)
	s := granting(t, Grant{Program: "/bin/true", User: "root"})
	dir := s.admission.directory
	link("/bin/true", filepath.Join(dir, "link"))(t, "", "")
	other := write(t, dir, "other", printPrivileges)
	if got := runScript(t, s, waitTimeout, "/bin/../bin/true"); got != "passed" {
		t.Errorf("the granted program: %s", got)
	}
	if got := runScript(t, s, waitTimeout, other); got != "exit status 1: nobody" {
		t.Errorf("another program: %s", got)
	}
	for _, path := range []string{"/usr/bin/env", filepath.Join(dir, "link")} {
		if got := runScript(t, s, waitTimeout, path); !strings.Contains(got, "outside") {
			t.Errorf("%s: %s", path, got)
		}
	}
}

// Adding or removing a grant takes effect on the next run.
func TestGrantsCanBeReplaced(t *testing.T) {
	dir := scriptDir(t)
	path := write(t, dir, "granted", "exit 0")
	s := granting(t)
	for _, all := range [][]Grant{{{Program: path}}, nil, {{Program: path, Place: "agent.hcl:3", Mistake: errors.New("a mistake")}}} {
		want := map[int]string{0: "outside", 1: "passed"}[len(all)]
		if all != nil && all[0].Mistake != nil {
			want = "a mistake"
		}
		s.SetGrants(all)
		if got := runScript(t, s, waitTimeout, path); !strings.Contains(got, want) {
			t.Errorf("with %v it says %s, want %s", all, got, want)
		}
	}
}

// A program keeps its privileges until it exits. After that, no process has them.
func TestWithdrawnRightsEndWithTheProgram(t *testing.T) {
	needSwitch(t)
	dir := scriptDir(t)
	note := noteIn(t, dir)
	path := write(t, dir, "granted", `echo $PPID >"$1"; while [ -s "$1" ]; do sleep 0.01; done`)
	s := granting(t, Grant{Program: path, User: "daemon"})
	done := make(chan string, 1)
	go func() { done <- runScript(t, s, waitTimeout, path, note) }()
	await(t, "it runs", func() bool { text, _ := os.ReadFile(note); return strings.HasSuffix(string(text), "\n") })
	supervisor := readPID(t, note)
	s.SetGrants(nil)
	if err := unix.Kill(supervisor, 0); err != nil {
		t.Errorf("its supervisor: %v", err)
	}
	if err := os.Truncate(note, 0); err != nil {
		t.Fatal(err)
	}
	if got := <-done; got != "passed" {
		t.Errorf("the program that ran: %s", got)
	}
	awaitGone(t, supervisor)
}

func TestGrantMayFixArguments(t *testing.T) {
	dir := scriptDir(t)
	path := write(t, dir, "granted", `echo "$*"; exit 1`)
	s := granting(t, Grant{Program: path, Arguments: []string{"-0", "haproxy"}})
	refused := fmt.Sprintf(`agent.hcl:1: program %q: the command's arguments are not allowed: use those that arguments or an allow block lists there`, path)
	for name, tt := range map[string]struct {
		command Command
		want    string
	}{
		"these":               {Command{Line: []string{path, "-0", "haproxy"}}, "exit status 1: -0 haproxy"},
		"others":              {Command{Line: []string{path, "-9", "haproxy"}}, refused},
		"more":                {Command{Line: []string{path, "-0", "haproxy", "-9"}}, refused},
		"none":                {Command{Line: []string{path}}, refused},
		"with words replaced": {Command{Line: []string{path, "-0", "nginx"}, Written: []string{path, "-0", "haproxy"}}, "exit status 1: -0 nginx"},
		"the agent's, too":    {Command{Line: []string{path, "-0", "haproxy"}, Added: []string{"INSTANCE", "web"}}, "exit status 1: -0 haproxy INSTANCE web"},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(tt.want, text(s.Run(t.Context(), tt.command))); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestInvalidGrants(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		layout layout
		grant  Grant
		want   string // after the place and the program
	}{
		"good":                            {program("DIR/good", 0o755), Grant{Program: "DIR/good"}, ""},
		"a link":                          {both(program("DIR/good", 0o755), link("good", "DIR/link")), Grant{Program: "DIR/link"}, ""},
		"a link to another directory":     {both(program("OUT/good", 0o755), link("../out/good", "DIR/link")), Grant{Program: "DIR/link"}, ""},
		"relative":                        {nothing, Grant{Program: "notify.sh"}, "this is not an absolute path: write it as the command in Terraform does"},
		"unknown capability":              {program("DIR/good", 0o755), Grant{Program: "DIR/good", Capabilities: []string{"netadmin"}}, `"netadmin" is not a capability: use one from capabilities(7), such as "net_admin"`},
		"unknown user":                    {program("DIR/good", 0o755), Grant{Program: "DIR/good", User: "no-such-user"}, `the user "no-such-user", which runs scripts, does not exist on this director: create it, or use another user`},
		"missing":                         {nothing, Grant{Program: "DIR/good"}, "DIR/good: does not exist on this director: put the program there"},
		"below a file":                    {program("DIR/good", 0o755), Grant{Program: "DIR/good/more"}, "DIR/good/more: not a directory on this director: put the program there"},
		"a circle":                        {link("link", "DIR/link"), Grant{Program: "DIR/link"}, "DIR/link: its symbolic links form a loop"},
		"a directory":                     {nothing, Grant{Program: "DIR"}, "DIR is a directory: name a program in it"},
		"not executable":                  {program("DIR/good", 0o644), Grant{Program: "DIR/good"}, "DIR/good is not executable: chmod 0755 DIR/good"},
		"writable by all":                 {program("DIR/good", 0o777), Grant{Program: "DIR/good"}, "DIR/good is writable by other users (mode 0777): chmod go-w DIR/good"},
		"in a directory of all":           {both(program("DIR/good", 0o755), mode("DIR", 0o777)), Grant{Program: "DIR/good"}, "DIR is writable by other users (mode 0777): chmod go-w DIR"},
		"in a directory like /tmp":        {both(program("DIR/good", 0o755), mode("DIR", 0o777|os.ModeSticky)), Grant{Program: "DIR/good"}, "DIR is writable by other users (mode 0777): chmod go-w DIR"},
		"a link in a directory of all":    {both(both(program("OUT/good", 0o755), link("../out/good", "DIR/link")), mode("DIR", 0o777)), Grant{Program: "DIR/link"}, "DIR is writable by other users (mode 0777): chmod go-w DIR"},
		"a link into a directory of all":  {both(both(program("OUT/good", 0o755), link("../out/good", "DIR/link")), mode("OUT", 0o777)), Grant{Program: "DIR/link"}, "OUT is writable by other users (mode 0777): chmod go-w OUT"},
		"its user may not run it":         {program("DIR/good", 0o700), Grant{Program: "DIR/good", User: "nobody"}, "DIR/good is not executable by nobody, the user that runs scripts (mode 0700): chmod 0755 DIR/good"},
		"what the agent's file has wrong": {program("DIR/good", 0o755), Grant{Program: "DIR/good", Mistake: errors.New("agent.hcl:8: unsupported")}, "agent.hcl:8: unsupported"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "its user may not run it" {
				needSwitch(t)
			}
			root := scriptDir(t)
			dir, out := filepath.Join(root, "dir"), filepath.Join(root, "out")
			makeDir(t, dir, 0o755)
			makeDir(t, out, 0o755)
			tt.layout(t, dir, out)
			tt.grant.Program = strings.ReplaceAll(tt.grant.Program, "DIR", dir)
			tt.grant.Place = "agent.hcl:7"
			var want []string
			if tt.grant.Mistake != nil {
				want = []string{tt.want}
			} else if tt.want != "" {
				want = []string{fmt.Sprintf("agent.hcl:7: program %q: %s", tt.grant.Program, strings.NewReplacer("DIR", dir, "OUT", out).Replace(tt.want))}
			}
			var got []string
			s := New(Config{Directory: dir, User: "nobody", Grants: []Grant{tt.grant}})
			for _, err := range s.GrantErrors() {
				got = append(got, err.Error())
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			// The program does not run either.
			if errs := s.Check(Command{Line: []string{tt.grant.Program}}); want != nil && (len(errs) != 1 || errs[0].Detail != want[0] && filepath.IsAbs(tt.grant.Program)) {
				t.Errorf("check: %v", errs)
			}
		})
	}
}

func TestTwoGrantsForOneProgramAreAMistake(t *testing.T) {
	t.Parallel()
	s := granting(t, Grant{Program: "/bin/true", User: "root"}, Grant{Program: "/bin//true"})
	errs := s.GrantErrors()
	want := `agent.hcl:2: program "/bin/true": agent.hcl:1 names the same program: merge both blocks, with an allow block for each argument list`
	if len(errs) != 1 || errs[0].Error() != want {
		t.Errorf("got %v, want %s", errs, want)
	}
	if got := runScript(t, s, waitTimeout, "/bin/true"); got != want {
		t.Errorf("it runs: %s", got)
	}
}

// The service's unit bounds what the agent can grant. The error explains how to widen it.
func TestGrantBeyondTheService(t *testing.T) {
	if os.Geteuid() != 0 {
		testmark.Unavailable(t, "root")
	}
	cmd := service(t, "-test.v", "-test.run", "^(TestGrantedProgramHasItsRights|TestMissingCapability|"+
		"TestProgramThatSwitchesUserIsKilled)$")
	cmd.Env = append(cmd.Env, "IN_SERVICE=1")
	out, err := cmd.CombinedOutput()
	if err != nil || strings.Count(string(out), "\n--- PASS: ") != 3 {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestMissingCapability(t *testing.T) {
	if os.Getenv("IN_SERVICE") == "" {
		return // TestGrantBeyondTheService runs it
	}
	s := granting(t, Grant{Program: "/bin/true", Capabilities: []string{"net_admin", "sys_admin", "sys_time"}})
	want := `agent.hcl:1: program "/bin/true": the agent's service does not have sys_admin, sys_time itself: give it ` +
		`AmbientCapabilities=CAP_SYS_ADMIN CAP_SYS_TIME and CapabilityBoundingSet=CAP_SYS_ADMIN CAP_SYS_TIME and ProtectClock=no ` +
		`below [Service] in systemctl edit lvs-agent, and restart it`
	if errs := s.GrantErrors(); len(errs) != 1 || errs[0].Error() != want {
		t.Errorf("got %v, want %s", errs, want)
	}
	if diff := cmp.Diff(want, runScript(t, s, waitTimeout, "/bin/true")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Programs that may change their user cannot leave processes behind either, nor disturb others.
func TestProgramThatSwitchesUserIsKilled(t *testing.T) {
	needSwitch(t)
	dir := scriptDir(t)
	note := noteIn(t, dir)
	const as = `setpriv --reuid 2 --clear-groups sh -c 'echo $$ >"$1"; exec sleep 60' sh "$1" >/dev/null 2>&1 &` + "\n"
	long := write(t, dir, "long", "("+as+")\n"+written+"sleep 1; kill -0 $(cat $1)")
	short := write(t, dir, "short", "exit 0")
	s := granting(t, Grant{Program: long, User: "root"}, Grant{Program: short, User: "root"})
	done := make(chan string, 1)
	go func() { done <- runScript(t, s, waitTimeout, long, note) }()
	await(t, "it runs as another user", func() bool { text, _ := os.ReadFile(note); return len(text) > 0 })
	if got := runScript(t, s, waitTimeout, short); got != "passed" {
		t.Errorf("a program beside it: %s", got)
	}
	if got := <-done; got != "passed" {
		t.Errorf("the process was ended too early: %s", got)
	}
	awaitGone(t, readPID(t, note))
}

// Scripts that were written for keepalived may start daemons. The error must report that these are killed.
func TestLeftoversAreReported(t *testing.T) {
	dir := scriptDir(t)
	note := noteIn(t, dir)
	s := newSandbox(t, dir, "nobody")

	// The daemon writes its process ID while it is still a shell.
	const renamed = `until [ "$(cat "/proc/$(cat "$1")/comm")" = sleep ]; do sleep 0.01; done` + "\n"
	line := []string{write(t, dir, "daemon", daemon+written+renamed+"exit $2"), note, "0"}
	err := s.Run(t.Context(), Command{Line: line, TellLeftovers: true})
	if err == nil || !strings.HasPrefix(err.Error(), "killed the processes that it left running: sleep (run as ") {
		t.Errorf("got %v", err)
	}
	if err := s.Run(t.Context(), Command{Line: line}); err != nil {
		t.Errorf("nobody has asked, and it says %v", err)
	}
	quiet := write(t, dir, "quiet", "sleep 0.01 & wait")
	if err := s.Run(t.Context(), Command{Line: []string{quiet}, TellLeftovers: true}); err != nil {
		t.Errorf("it left nothing: %v", err)
	}
}

func TestCapabilityNamesAreTheKernels(t *testing.T) {
	t.Parallel()
	if got := slices.Index(capabilityNames, "net_admin"); got != unix.CAP_NET_ADMIN {
		t.Errorf("net_admin is %d", got)
	}
	if got := len(capabilityNames) - 1; got != unix.CAP_LAST_CAP {
		t.Errorf("the last one is %d, and the kernel's %d", got, unix.CAP_LAST_CAP)
	}
}
