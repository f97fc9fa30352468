package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// CheckScript is a test on the director: a program that runs without a shell and passes with exit status 0, processes
// that have to run, a tracked file that passes unless it contains a nonzero number, a systemd unit, or probes.
type CheckScript struct {
	Command []string `json:"command,omitempty" required:"false" minItems:"1" doc:"absolute path of a program in scripts.directory or named in agent.hcl, and its arguments, in which ${address} and ${port} stand for the real server being checked"`
	Content string   `json:"content,omitempty" required:"false" maxLength:"65536" doc:"instead of a command: the text of the script, which begins with a line such as #!/bin/sh; only where agent.hcl allows it (scripts.allow_inline)"`
	Processes
	File string `json:"file,omitzero" required:"false" doc:"instead of a command: absolute path of a file that tracked_files in agent.hcl lists; fails while the file starts with a nonzero number, and passes otherwise or if it is missing"`
	Unit string `json:"unit,omitzero" required:"false" maxLength:"255" doc:"instead of a command: passes while this systemd unit is active or reloading, such as haproxy.service"`
	// Probes go to LocalAddress unless they have an address.
	Probes
	Interval Duration `json:"interval" required:"false" doc:"default 1s; time between two runs, from start to start; 10ms to 24h"`
	Timeout  Duration `json:"timeout" required:"false" doc:"default: the interval; after this time, the program and its child processes are killed and the run fails; at most the interval"`
	Rise     int      `json:"rise" minimum:"1" maximum:"255" required:"false" default:"1" doc:"consecutive passes needed to change from failing to passing"`
	Fall     int      `json:"fall" minimum:"1" maximum:"255" required:"false" default:"1" doc:"consecutive failures needed to change from passing to failing"`
}

// Processes specifies which processes must run on a director, and how many. It has no effect if Process is unset.
type Processes struct {
	Process   string   `json:"process,omitzero" required:"false" doc:"instead of a command: passes while a process with this name (as ps -e shows it) or absolute path runs on the director; its exit is detected immediately, and its start at the next interval"`
	Arguments []string `json:"arguments,omitempty" required:"false" doc:"with process: count only processes whose command line has these consecutive arguments"`
	Quorum    int      `json:"quorum,omitzero" required:"false" minimum:"0" maximum:"10000" doc:"with process: how many must be running; 1 if 0 or omitted"`
}

// Needed returns how many have to run.
func (p Processes) Needed() int { return max(1, p.Quorum) }

// maxProcesses exceeds any realistic number of matching processes.
const maxProcesses = 10_000

// validate reports what is wrong with the processes of a check script.
func (p Processes) validate(e *FieldErrors) {
	if p.Process == "" {
		if len(p.Arguments) > 0 {
			e.add("/arguments", "arguments apply only to process: set process, or put them in command")
		}
		if p.Quorum != 0 {
			e.add("/quorum", "a quorum applies only to process: set process, or remove the quorum")
		}
		return
	}

	switch name, argument, _ := strings.Cut(p.Process, " "); {
	case strings.ContainsFunc(p.Process, unicode.IsControl) || strings.TrimSpace(p.Process) != p.Process:
		e.add("/process", "%q is not a process name: write it as ps -e shows it", p.Process)
	case strings.HasPrefix(argument, "-") || strings.HasPrefix(argument, "/"):
		e.add("/process", "%q has arguments: write process = %q and put them in arguments", p.Process, name)
	case strings.Contains(p.Process, "/") && !isCanonicalFilePath(p.Process):
		e.add("/process", "%q is neither a name nor an absolute path without '.', '..' or extra slashes: "+
			"write haproxy or /usr/sbin/haproxy", p.Process)
	}

	for i, arg := range p.Arguments {
		if strings.ContainsRune(arg, 0) {
			e.add(fmt.Sprintf("/arguments/%d", i), "an argument cannot contain a NUL byte")
		}
	}
	e.within("/quorum", p.Quorum, 0, maxProcesses)
}

// isCanonicalFilePath reports whether a path is absolute, is in its shortest form, and is not the root directory.
func isCanonicalFilePath(file string) bool {
	return path.IsAbs(file) && path.Clean(file) == file && file != "/"
}

// ValidateTrackedFile reports why a path cannot name a tracked file. Paths are compared as text, so each has one form.
func ValidateTrackedFile(file string) error {
	if !isCanonicalFilePath(file) || strings.ContainsFunc(file, unicode.IsControl) {
		return fmt.Errorf("%q is not a valid file path: use an absolute path without '.', '..', extra slashes or control "+
			"characters, such as /etc/lvs-agent/maintenance", OneLine(file))
	}
	return nil
}

// Placeholders in a command's arguments for the real server that is checked.
const (
	serverAddress = "${address}"
	serverPort    = "${port}"
)

// NeedsServer reports whether the command names the real server, so that only a health check can run it.
func (v *CheckScript) NeedsServer() bool {
	return slices.ContainsFunc(v.Command, func(arg string) bool {
		return strings.Contains(arg, serverAddress) || strings.Contains(arg, serverPort)
	})
}

// CommandFor returns a command with a real server's address and port in its arguments.
func CommandFor(command []string, server netip.AddrPort) []string {
	of := strings.NewReplacer(serverAddress, server.Addr().String(), serverPort, strconv.Itoa(int(server.Port())))
	line := slices.Clone(command)
	for i := range line[1:] {
		line[i+1] = of.Replace(line[i+1])
	}
	return line
}

// maxContent is how long the text of a script may be, in bytes.
const maxContent = 64 << 10

// Interpreter returns the program that the first line of a script names (#!), and its argument, as execve(2) reads
// them. Both are "" if the line does not name one.
func Interpreter(content string) (program, argument string) {
	line, _, _ := strings.Cut(content, "\n")
	line, ok := strings.CutPrefix(line, "#!")
	if !ok {
		return "", ""
	}

	line = strings.Trim(line, " \t")
	end := strings.IndexAny(line, " \t")
	if end < 0 {
		return line, ""
	}
	return line[:end], strings.Trim(line[end:], " \t")
}

// content reports what is wrong with the text of a script.
func (e *FieldErrors) content(at, text string) {
	program, _ := Interpreter(text)
	switch first, _, _ := strings.Cut(text, "\n"); {
	case len(text) > maxContent:
		e.add(at, "the script has %d bytes: use at most %d, or put it in the agent's scripts.directory", len(text), maxContent)
	case strings.HasPrefix(text, "\ufeff"):
		e.add(at, "the script begins with an invisible byte-order mark: save it as UTF-8 without one")
	case !strings.HasPrefix(text, "#!"):
		e.add(at, "the first line does not name an interpreter: begin the script with a line such as #!/bin/sh")
	case strings.HasSuffix(first, "\r"):
		e.add(at, "the first line has a Windows line ending, so its interpreter cannot be found: save the script with Unix line endings")
	case !path.IsAbs(program):
		e.add(at, "the interpreter %q in the first line is not an absolute path: write #!/bin/sh or #!/usr/bin/env python3", program)
	case strings.ContainsRune(text, 0):
		e.add(at, "a script cannot contain a NUL byte")
	}
}

// This value marks a duration that the request omits. A user cannot specify it.
const unset Duration = -1

// DefaultCheckScript returns a check script with all constant defaults applied.
func DefaultCheckScript() CheckScript {
	return CheckScript{Interval: Duration(time.Second), Timeout: unset, Rise: 1, Fall: 1}
}

// UnmarshalJSONFrom fills in the defaults.
func (v *CheckScript) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain CheckScript
	*v = DefaultCheckScript()
	if err := json.UnmarshalDecode(dec, (*plain)(v)); err != nil {
		return err
	}
	if v.Timeout == unset {
		v.Timeout = v.Interval
	}
	return nil
}

// Validate reports all invalid fields. Only the director can check that the program exists and is allowed.
func (v *CheckScript) Validate() FieldErrors {
	var errs FieldErrors
	hasProgramOrProcess := len(v.Command) > 0 || v.Content != "" || v.Process != ""
	switch {
	case v.IsBuiltIn():
		v.validateBuiltIn(&errs)
	case v.File != "" && hasProgramOrProcess:
		errs.add("/file", "a check script with a file cannot have a command, content or process: remove one")
	case v.File != "":
		if err := ValidateTrackedFile(v.File); err != nil {
			errs.add("/file", "%s", err)
		}
	case v.Process != "" && len(v.Command) > 0:
		errs.add("/process", "a check script has a process or a command, not both: remove one")
	case v.Process != "" && v.Content != "":
		errs.add("/process", "a check script has a process or content, not both: remove one")
	case v.Process != "":
	case v.Content == "" && len(v.Command) == 0:
		errs.add("/command", "one of these is required: command (the program's absolute path and its arguments), "+
			"content (the text of a script), process (the name of a process that must be running), "+
			"file (the path of a tracked file), unit (a systemd unit that must be active), or probes: %s", v.probeKinds().names())
	case v.Content == "":
		errs.command("/command", v.Command)
	case len(v.Command) > 0:
		errs.add("/content", "a check script has a command or content, not both: remove one")
	default:
		errs.content("/content", v.Content)
	}

	v.validate(&errs)
	errs.interval("/interval", v.Interval)
	switch {
	case v.Timeout <= 0:
		errs.add("/timeout", "%s is not a valid timeout: use more than 0s", v.Timeout)
	case v.Timeout > v.Interval:
		errs.add("/timeout", "%s is longer than the interval of %s: use at most the interval", v.Timeout, v.Interval)
	}
	errs.consecutiveCount(v.Rise, v.Fall)
	return errs
}

const (
	minCheckInterval = 10 * time.Millisecond
	maxCheckInterval = 24 * time.Hour
)

// interval reports an interval between two rounds of a check that is out of range.
func (e *FieldErrors) interval(at string, d Duration) {
	if d < Duration(minCheckInterval) || d > Duration(maxCheckInterval) {
		e.add(at, "%s is out of range: use %s to %s", d, minCheckInterval, maxCheckInterval)
	}
}

// consecutiveCount reports a rise or fall that is out of range.
func (e *FieldErrors) consecutiveCount(rise, fall int) {
	e.within("/rise", rise, 1, 255)
	e.within("/fall", fall, 1, 255)
}
