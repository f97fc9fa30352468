package idiom

import (
	"regexp"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file has the differences in how a script starts, which no step shows.

// environmentFiles are where distributions and systemctl edit set the environment of keepalived.service.
const environmentFiles = "/etc/default/keepalived /etc/sysconfig/keepalived /etc/systemd/system/keepalived.service.d/override.conf"

// assignment matches a variable, but no directive of a unit, which has lowercase letters.
var assignment = regexp.MustCompile(`(?:^|[\s"=])([A-Z][A-Z0-9_]*|[a-z]+_proxy)=`)

// variable is one that scripts inherit from keepalived, with the place that sets it.
type variable struct {
	name, file string
	line       int
}

func (h Host) inheritedVariables() (all []variable) {
	if !h.isDirector() {
		return nil
	}

	for file := range strings.FieldsSeq(environmentFiles) {
		text, _ := h.read(file) // a host has at most some of them
		all = append(all, variablesIn(file, text)...)
	}
	return all
}

func variablesIn(file, text string) (all []variable) {
	for i, line := range strings.Split(text, "\n") {
		code, _, _ := strings.Cut(line, "#")
		for _, match := range assignment.FindAllStringSubmatch(code, -1) {
			if isForKeepalived := among(match[1], "DAEMON_ARGS KEEPALIVED_OPTIONS"); !isForKeepalived {
				all = append(all, variable{name: match[1], file: file, line: i + 1})
			}
		}
	}
	return all
}

// lostVariables names the line that uses each variable. Without one it names the definition, because programs such as a
// cloud's CLI read variables too.
func (w *walker) lostVariables(inherited []variable) (all []Finding) {
	for _, v := range inherited {
		f := Finding{
			File: v.file, Line: v.line, Problem: "sets " + v.name + ", which scripts inherit only from keepalived",
			Replacement: "export it in each script that needs it",
		}
		if use, isUsed := w.unsetUses[v.name]; isUsed {
			f.File, f.Line = use.file, use.line
			f.Problem = "uses " + v.name + " from " + v.file + ", which scripts inherit only from keepalived"
		}
		all = append(all, f)
	}
	return all
}

// unusableFirstLine reports a script that keepalived 2.2 fails to start, which it counts as a passed check.
func (r *reading) unusableFirstLine() []Finding {
	file := r.Command[0]
	text, err := r.host.read(file)
	if err != nil || isBinary(text) || !strings.Contains(file, "/") {
		return nil
	}

	const cannotStart = ", so the script cannot start, which keepalived ignores but the agent counts as a failure"
	const andCheck = ", and check that it works"
	f := Finding{File: file, Line: 1}

	switch interpreter, _ := spec.Interpreter(text); {
	case strings.HasPrefix(text, "\ufeff#!"):
		f.Problem, f.Replacement = "begins with a byte-order mark"+cannotStart, "save it as UTF-8 without one"+andCheck
		f.Costly = r.isCheck()
	case strings.HasSuffix(interpreter, "\r"):
		f.Problem, f.Replacement = "has a Windows line ending"+cannotStart, "save it with Unix line endings"+andCheck
		f.Costly = r.isCheck()
	case !strings.HasPrefix(text, "#!"):
		f.Problem = "is not a #! line, so keepalived may never have run the script, but the agent does"
		f.Replacement = "begin it with #!/bin/sh or #!/bin/bash" + andCheck
	default:
		return nil
	}
	return []Finding{f}
}
