package sandbox

import (
	"context"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"
)

// The reason of a failure is usually in the last line. Some programs print a stack trace after it.
func TestErrorContainsTheLastLineOfOutput(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ text, want string }{
		"python":  {"Traceback (most recent call last):\n  File \"/c\", line 1, in <module>\n    open('/x')\nFileNotFoundError: '/x'\n", "FileNotFoundError: '/x'"},
		"java":    {"Exception in thread \"main\" a.B: no\n\tat c.D.e(D.java:5)\nCaused by: f.G: refused\n\tat h.I.j(I.java:7)\n\t... 1 more\n", "Caused by: f.G: refused"},
		"node":    {"/c.js:1\nthrow new Error('no')\n^\n\nError: no\n    at Object.<anonymous> (/c.js:1:7)\n\nNode.js v18.19.0\n", "Error: no"},
		"shell":   {"looking\n  found nothing\n\n", "found nothing"},
		"a trace": {"\tat c.D.e(D.java:5)\n", "at c.D.e(D.java:5)"},
		"silent":  {"\n", ""},
	} {
		var o output
		for _, b := range []byte(tt.text) { // in any pieces
			_, _ = o.Write([]byte{b})
		}
		if diff := cmp.Diff(tt.want, o.line()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestErrorNamesTheUserAndARemedy(t *testing.T) {
	dir := scriptDir(t)
	s := newSandbox(t, dir, "nobody")
	as := "(run as " + (&account{name: "nobody"}).String()
	if !maySwitchUser() {
		as = "(run as " + (*account)(nil).String()
	}
	for body, want := range map[string]string{
		"exit 1":                                   "exit status 1 " + as + ", without capabilities)",
		"echo '/x: Permission denied'; exit 1":     "exit status 1: /x: Permission denied " + as + `, without capabilities; program "` + dir + `/script" { user = "NAME" } in agent.hcl grants that)`,
		"echo '/x: Read-only file system'; exit 1": "exit status 1: /x: Read-only file system " + as + ", without capabilities; the agent's service cannot write there: add the directory to ReadWritePaths= with systemctl edit lvs-agent)",
		"echo looking; exec sleep 60":              "context deadline exceeded: looking " + as + ", without capabilities)",
	} {
		ctx, cancel := context.WithTimeout(t.Context(), waitTimeout)
		if body == "echo looking; exec sleep 60" {
			ctx, cancel = context.WithTimeout(t.Context(), 2*time.Second)
		}
		err := s.Run(ctx, Command{Line: []string{write(t, dir, "script", body)}})
		cancel()
		if err == nil {
			t.Errorf("%s: passed", body)
		} else if diff := cmp.Diff(want, err.Error()); diff != "" {
			t.Errorf("%s (-want +got):\n%s", body, diff)
		}
	}
}

// The output of common programs shows which privilege they lack.
func TestRemedyGrantsWhatIsMissing(t *testing.T) {
	t.Parallel()
	const netAdmin = 1 << unix.CAP_NET_ADMIN
	nobody, root := &account{name: "nobody", uid: 65534, gid: 65534}, &account{name: "root"}
	s := New(Config{Grants: []Grant{{Program: "/etc/granted", Capabilities: []string{"net_raw"}, Place: "agent.hcl:3"}}})
	missing := "root is subject to file permissions there: to override them, "
	if permittedCapabilities().has(unix.CAP_DAC_OVERRIDE) {
		missing = ""
	} else {
		missing += capabilityAdvice(1 << unix.CAP_DAC_OVERRIDE)
	}
	for _, tt := range []struct {
		with    rights
		command Command
		output  string
		want    string
	}{
		{rights{as: nobody}, Command{}, "all is lost", ""},
		{rights{as: nobody}, Command{}, "RTNETLINK answers: Operation not permitted", `program "/x" { capabilities = ["net_admin"] } in agent.hcl grants that`},
		{rights{as: nobody}, Command{}, "Can't initialize ipvs: Permission denied (you must be root)\nAre you sure that IP Virtual Server is built in the kernel or as module?", `program "/x" { capabilities = ["net_admin"] } in agent.hcl grants that`},
		{rights{as: nobody}, Command{}, "haproxy(812): Operation not permitted\nhaproxy: no process found", `program "/x" { capabilities = ["kill"] } in agent.hcl grants that`},
		{rights{as: nobody}, Command{}, "arping: socket: Operation not permitted", `program "/x" { capabilities = ["net_raw"] } in agent.hcl grants that`},
		{rights{as: nobody}, Command{}, "ping: socket: Operation not permitted", "net.ipv4.ping_group_range has to include the group 65534"},
		{rights{as: nobody}, Command{}, "sudo: The \"no new privileges\" flag is set", `sudo cannot gain privileges there: program "/x" { user = "NAME" } in agent.hcl grants that`},
		{rights{as: nobody}, Command{Content: "#!/bin/sh"}, "/x: Permission denied", `program "FILE" { user = "NAME" } in agent.hcl grants that to a script in a file`},
		{rights{as: root}, Command{}, "RTNETLINK answers: Operation not permitted", `program "/x" { capabilities = ["net_admin"] } in agent.hcl grants that`},
		{rights{as: root, capabilities: netAdmin}, Command{}, "/x: Permission denied", missing},
		{rights{as: root}, Command{}, "chown: /x: Operation not permitted", ""},
		{rights{as: root}, Command{}, "/x: line 2: /home/app/tool: Permission denied", "the agent's service cannot access home directories: move the file, or set ProtectHome=read-only with systemctl edit lvs-agent"},
		{rights{as: nobody}, Command{}, "cat: /root/.my.cnf: Permission denied", "only root may enter /root: move the file"},
		{rights{as: root}, Command{}, "postdrop: warning: create file maildrop/1: Permission denied", "mail programs cannot gain their privileges there: send the mail by SMTP, or use a webhook"},
		{rights{as: root, capabilities: permittedCapabilities()}, Command{Hook: true}, "/x: Permission denied", `it may need to run outside the sandbox: host_environment = true in program "/x" in agent.hcl allows that, with fixed arguments`},
		{rights{as: nobody, capabilities: 1 << unix.CAP_NET_RAW}, Command{Line: []string{"/etc/granted"}}, "RTNETLINK answers: Operation not permitted", `capabilities = ["net_admin", "net_raw"] in program "/etc/granted" grants that: agent.hcl:3`},
		{rights{as: nobody, capabilities: netAdmin}, Command{}, "RTNETLINK answers: Operation not permitted", `program "/x" { user = "NAME" } in agent.hcl grants that`},
	} {
		if tt.command.Line == nil {
			tt.command.Line = []string{"/x"}
		}
		got := s.remedy(request{Line: tt.command.Line, Content: tt.command.Content, isHook: tt.command.Hook}, tt.with, tt.output)
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("%s %s (-want +got):\n%s", tt.output, tt.with, diff)
		}
	}
}

func TestProgramsMayPingByDefault(t *testing.T) {
	t.Parallel()
	for before, want := range map[string]string{"1\t0\n": "990 990", "0\t2147483647\n": "0\t2147483647\n", "7\t7\n": "7\t7\n"} {
		if got := pingRange(before, 990); got != want {
			t.Errorf("%q became %q, want %q", before, got, want)
		}
	}
}

func TestFilesOfScriptsAreReadable(t *testing.T) {
	dir := scriptDir(t)
	if got := runScript(
		t,
		newSandbox(t, dir, "nobody"),
		waitTimeout,
		write(t, dir, "mask", "[ $(umask) = 0022 ]"),
	); got != "passed" {
		t.Error(got)
	}
}
