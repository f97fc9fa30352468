package spec

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// CheckScript is a test on the director: a program that runs without a shell and passes with exit status 0, processes
// that have to run, or a tracked file that passes unless it contains a nonzero number.
type CheckScript struct {
	Command []string `json:"command,omitempty" required:"false" minItems:"1" doc:"absolute path of the program inside the agent's scripts.directory, or of one that its file names, and its arguments; in those, ${address} and ${port} are the real server's that the script checks"`
	Content string   `json:"content,omitempty" required:"false" maxLength:"65536" doc:"instead of a command: the text of the script, which begins with a line such as #!/bin/sh; only where the agent's file allows it (scripts.allow_inline)"`
	Processes
	File     string   `json:"file,omitzero" required:"false" doc:"instead of a command: absolute path of a file that tracked_files in agent.hcl lists; fails while the file starts with a nonzero number, and passes otherwise or if it is missing"`
	Interval Duration `json:"interval" required:"false" doc:"default 1s; time between two runs, from start to start; 10ms to 24h"`
	Timeout  Duration `json:"timeout" required:"false" doc:"default: the interval; after this the program and all it started are killed and the run has failed; at most the interval"`
	Rise     int      `json:"rise" minimum:"1" maximum:"255" required:"false" default:"1" doc:"passes in a row that turn failing into passing"`
	Fall     int      `json:"fall" minimum:"1" maximum:"255" required:"false" default:"1" doc:"failures in a row that turn passing into failing"`
}

// Processes says which processes have to run on a director, and how many. Without a Process nothing is looked for.
type Processes struct {
	Process   string   `json:"process,omitzero" required:"false" doc:"instead of a command: passes while a process of this name runs on the director, as ps -e shows it, or one that was started by this absolute path; its end is noticed at once, its start at the next interval"`
	Arguments []string `json:"arguments,omitempty" required:"false" doc:"with process: only those count whose command line has these arguments, one after another"`
	Quorum    int      `json:"quorum,omitzero" required:"false" minimum:"0" maximum:"10000" doc:"with process: how many have to run; 0 or left out is one"`
}

// Needed returns how many have to run.
func (p Processes) Needed() int { return max(1, p.Quorum) }

// maxProcesses is more processes of a kind than a machine has.
const maxProcesses = 10_000

// validate reports what is wrong with the processes of a check script.
func (p Processes) validate(e *FieldErrors) {
	if p.Process == "" {
		if len(p.Arguments) > 0 {
			e.add("/arguments", "arguments tell processes apart, and there is no process: name one, or put them into command")
		}
		if p.Quorum != 0 {
			e.add("/quorum", "a quorum counts processes, and there is no process: name one, or remove it")
		}
		return
	}
	switch name, argument, _ := strings.Cut(p.Process, " "); {
	case strings.ContainsFunc(p.Process, unicode.IsControl) || strings.TrimSpace(p.Process) != p.Process:
		e.add("/process", "%q is no name of a process: write it as ps -e shows it", p.Process)
	case strings.HasPrefix(argument, "-") || strings.HasPrefix(argument, "/"):
		e.add("/process", "%q has arguments: write process = %q and put these into arguments", p.Process, name)
	case strings.Contains(p.Process, "/") && (!path.IsAbs(p.Process) || path.Clean(p.Process) != p.Process || p.Process == "/"):
		e.add("/process", "%q is neither a name nor an absolute path without '.', '..' and doubled slashes: write haproxy or /usr/sbin/haproxy", p.Process)
	}
	for i, arg := range p.Arguments {
		if strings.ContainsRune(arg, 0) {
			e.add(fmt.Sprintf("/arguments/%d", i), "an argument cannot hold a NUL byte")
		}
	}
	e.within("/quorum", p.Quorum, 0, maxProcesses)
}

// ValidateTrackedFile reports why a path cannot name a tracked file. Paths are compared as text, so each has one form.
func ValidateTrackedFile(file string) error {
	if !path.IsAbs(file) || path.Clean(file) != file || file == "/" || strings.ContainsFunc(file, unicode.IsControl) {
		return fmt.Errorf("%q is not a valid file path: use an absolute path without '.', '..', extra slashes or control "+
			"characters, such as /etc/lvs-agent/maintenance", OneLine(file))
	}
	return nil
}

// Parts of a command's arguments that stand for the real server that is checked.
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
		e.add(at, "the script has %d bytes: use at most %d, or put it into the agent's scripts.directory", len(text), maxContent)
	case strings.HasPrefix(text, "\ufeff"):
		e.add(at, "the script begins with a byte-order mark, which nobody sees: save it as UTF-8 without one")
	case !strings.HasPrefix(text, "#!"):
		e.add(at, "the first line does not say what runs the script: begin it with a line such as #!/bin/sh")
	case strings.HasSuffix(first, "\r"):
		e.add(at, "the first line ends as on Windows, and nothing of that name is there: write the script with Unix line ends")
	case !path.IsAbs(program):
		e.add(at, "the first line names %q to run the script, which is not an absolute path: write #!/bin/sh or #!/usr/bin/env python3", program)
	case strings.ContainsRune(text, 0):
		e.add(at, "a script cannot hold a NUL byte")
	}
}

// left out in the request; no duration that a user can give
const unset Duration = -1

// DefaultCheckScript returns a check script in which everything that has a fixed default has it.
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

// Validate reports everything that is wrong with the values themselves. Whether the program is there
// and may run only the director can tell.
func (v *CheckScript) Validate() FieldErrors {
	var errs FieldErrors
	switch {
	case v.File != "" && (v.Process != "" || v.Content != "" || len(v.Command) > 0):
		errs.add("/file", "a check script with a file cannot have a command, content or process: remove one")
	case v.File != "":
		if err := ValidateTrackedFile(v.File); err != nil {
			errs.add("/file", "%s", err)
		}
	case v.Process != "" && len(v.Command) > 0:
		errs.add("/process", "a check script has a process or a command, not both: remove one")
	case v.Process != "" && v.Content != "":
		errs.add("/process", "a check script has a process or a content, not both: remove one")
	case v.Process != "":
	case v.Content == "" && len(v.Command) == 0:
		errs.add("/command", "a command is needed: a list of the program's absolute path and its arguments; or content, the text of a script; or process, the name of one that has to run; or file, the path of a tracked file")
	case v.Content == "":
		errs.command("/command", v.Command)
	case len(v.Command) > 0:
		errs.add("/content", "a check script has a command or a content, not both: remove one")
	default:
		errs.content("/content", v.Content)
	}
	v.validate(&errs)
	errs.interval("/interval", v.Interval)
	switch {
	case v.Timeout <= 0:
		errs.add("/timeout", "%s is no time to answer in: use more than 0s", v.Timeout)
	case v.Timeout > v.Interval:
		errs.add("/timeout", "%s is longer than the interval of %s: use at most the interval", v.Timeout, v.Interval)
	}
	errs.inARow(v.Rise, v.Fall)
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

// inARow reports a rise or fall that is out of range.
func (e *FieldErrors) inARow(rise, fall int) {
	e.within("/rise", rise, 1, 255)
	e.within("/fall", fall, 1, 255)
}
