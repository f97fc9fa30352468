package idiom

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

const (
	shells            = "sh bash dash ash ksh zsh"
	systemDirectories = "/bin /sbin /usr/bin /usr/sbin"
	// systemLibraries are sourced by many scripts, and have none of the operator's code.
	systemLibraries = "/etc/profile /etc/profile.d /etc/bashrc /etc/os-release /etc/init.d /etc/rc.d /lib/lsb /usr/lib/lsb"

	reviewManually = "check that it does not control keepalived, and that it works in the agent's script sandbox"
	notShell       = "it is not a shell script"
)

var otherInterpreter = regexp.MustCompile(`^(python|perl|ruby|php|node|lua|expect)[0-9.]*$`)

func hasScriptSuffix(file string) bool {
	return among(path.Ext(file), ".sh .bash .py .pl .rb .php .js .lua")
}

// interpreterOf returns the program that runs a script.
func interpreterOf(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	line, hasShebang := strings.CutPrefix(line, "#!")
	if !hasShebang {
		return "sh"
	}

	words := strings.Fields(line)
	if x, isWrapper := wrappers[baseName(first(words))]; isWrapper {
		words = x.unwrap(words[1:])
	}
	return baseName(first(words))
}

// script visits the program of a command if it is one of the operator's shell scripts, and reports whether it is.
func (w *walker) script(s step, command []string) bool {
	file := w.locate(s, command[0])
	isScript := hasScriptSuffix(file) || s.is(shells)
	isConfigured := s.depth == 0
	ofSystem := isInside(file, systemDirectories) && !isScript
	if ofSystem && !isConfigured {
		return false
	}

	text, err := w.host.read(file)
	isBinary := strings.Contains(text, "\x00")
	isShell := !isBinary && (s.is(shells) || among(interpreterOf(text), shells))

	switch {
	case err == nil && isShell:
		w.inChild(s.situation, append([]string{file}, command[1:]...), func(at situation) { w.file(at, file, text) })
		return true
	case ofSystem:
	case err == nil && (isConfigured || !isBinary):
		w.skip(file, notShell, reviewManually)
	case err != nil && (isConfigured || isScript):
		w.skipUnreadable(file, err)
	}
	return false
}

// locate returns the file of a program. Without a directory, it is a system program unless PATH has another one first.
func (w *walker) locate(s step, program string) string {
	if strings.Contains(program, "/") || s.is(shells) {
		return s.absolute(program)
	}

	for dir := range strings.SplitSeq(w.variables["PATH"]+":/usr/local/sbin:/usr/local/bin", ":") {
		if !path.IsAbs(dir) || isInside(dir, systemDirectories) {
			continue
		}
		if _, err := w.host.read(path.Join(dir, program)); err == nil {
			return path.Join(dir, program)
		}
	}
	return "/usr/bin/" + program
}

func (w *walker) source(s step) {
	file := s.absolute(first(s.arguments()))
	if s.depth == 0 || isInside(file, systemLibraries) {
		return
	}

	text, err := w.host.read(file)
	if err != nil {
		w.skipUnreadable(file, err)
		return
	}
	s.onReturn = s.after
	w.file(s.situation, file, text)
}

// inChild visits code that runs in a new shell.
func (w *walker) inChild(at situation, parameters []string, visit func(situation)) {
	parent := w.shell
	w.shell = shell{variables: maps.Clone(w.variables), functions: map[string]function{}, parameters: parameters, dir: w.dir}
	at.onExit, at.onReturn = at.after, outcome{}
	visit(at)
	w.shell = parent
}

func (w *walker) file(at situation, name, text string) {
	at.file, at.inline = name, false
	w.parse(at, text)
}

func (w *walker) inline(at situation, code string) {
	at.inline = at.line > 0
	w.parse(at, code)
}

func (w *walker) parse(at situation, code string) {
	if len(code) > maxScript {
		w.skip(at.file, fmt.Sprintf("it has more than %d KiB", maxScript>>10), reviewManually)
		return
	}

	// Comments in other encodings are common, and the parser rejects them.
	code = strings.ToValidUTF8(code, "?")

	// A shell also runs the statements before a syntax error.
	var list []*syntax.Stmt
	for s, err := range syntax.NewParser().StmtsSeq(strings.NewReader(code)) {
		if err != nil {
			w.skip(at.file, "syntax error at "+err.Error(), reviewManually)
			continue
		}
		list = append(list, s)
	}

	at.depth++
	w.list(at, list)
}

func (w *walker) skip(file, reason, replacement string) {
	w.unread = append(w.unread, Finding{File: file, Problem: "was not read (" + reason + ")", Replacement: replacement, Unread: true})
}

func (w *walker) skipUnreadable(file string, err error) {
	switch {
	case !path.IsAbs(file) || isUnknown(file):
		w.skip(file, "its path is known only at run time", reviewManually)
	case errors.Is(err, fs.ErrNotExist) && !w.host.isDirector():
		w.skip(file, "this host has no copy", "copy it next to keepalived.conf, or run lvs-agent convert --compare on the director")
	default:
		w.skip(file, err.Error(), reviewManually)
	}
}

// skipInterpreted reports a script in another language, but not a one-liner that a shell script uses as a filter.
func (w *walker) skipInterpreted(s step) {
	switch file := first(s.operands()); {
	case hasScriptSuffix(file) || path.IsAbs(file):
		w.skip(s.absolute(file), notShell, reviewManually)
	case s.depth == 0:
		w.skip("", notShell, reviewManually)
	}
}

// skipComputed reports a line whose program only a run would reveal.
func (w *walker) skipComputed(s step) {
	w.skip(s.file, "its program is known only at run time", reviewManually)
	w.unread[len(w.unread)-1].Line = s.line
}
