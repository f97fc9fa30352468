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

// exitOnErrorLine matches a #! line that has the effect of set -e.
var exitOnErrorLine = regexp.MustCompile(`^#!.*sh +-[a-z]*e`)

func isBinary(text string) bool { return strings.Contains(text, "\x00") }

// script visits a file that a step runs if it is one of the operator's shell scripts, and reports whether it is.
func (w *walker) script(s step, file string, arguments []string) bool {
	isScript := hasScriptSuffix(file) || s.is(shells)
	isConfigured := s.depth == 0
	ofSystem := isInside(file, systemDirectories) && !isScript
	if ofSystem && !isConfigured {
		return false
	}

	text, err := w.host.read(file)
	isShell := !isBinary(text) && (s.is(shells) || among(interpreterOf(text), shells))

	switch {
	case err == nil && isShell:
		w.inChild(s.situation, append([]string{file}, arguments...), func(at situation) {
			w.exitsOnError = !s.is(shells) && exitOnErrorLine.MatchString(text)
			w.file(at, file, text)
		})
		return true
	case ofSystem:
	case err == nil && (isConfigured || !isBinary(text)):
		w.skipForeign(s, file, text)
	case err != nil && (isConfigured || isScript):
		w.skipUnreadable(file, err)
	}
	return false
}

// locate returns the file of a program. Without a directory, it is a system program unless PATH has another one first.
func (w *walker) locate(s step, program string) string {
	if strings.Contains(program, "/") {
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
	code = strings.ToValidUTF8(strings.TrimPrefix(code, "\ufeff"), "?")

	// A shell also runs the statements before a syntax error.
	var list []*syntax.Stmt
	parsedLines := 0
	for s, err := range syntax.NewParser().StmtsSeq(strings.NewReader(code)) {
		if err != nil {
			w.skip(at.file, "syntax error at "+err.Error(), reviewManually)
			w.search(at, code, parsedLines)
			continue
		}
		list, parsedLines = append(list, s), int(s.End().Line())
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
		text, _ := w.host.read(s.absolute(file)) // it is reported as not read either way
		w.skipForeign(s, s.absolute(file), text)
	case s.depth == 0:
		w.skipForeign(s, "", file)
	default:
		s.inline = true
		w.search(s.situation, file, 0)
	}
}

// skipForeign reports a program that is not a shell script.
func (w *walker) skipForeign(s step, file, text string) {
	w.skip(file, notShell, reviewManually)
	if !isBinary(text) {
		s.file, s.inline = file, false
		w.search(s.situation, text, 0)
	}
}

var (
	// punctuation is what other languages put between the words of a command.
	punctuation = regexp.MustCompile("[\\s\"'`,;()\\[\\]]+")
	comment     = regexp.MustCompile(`(^|\s)(#|//).*`)
	// stopCommand is strict, because it also meets the text of messages.
	stopCommand = regexp.MustCompile(`(systemctl (stop|restart) keepalived(\.service)?|(service |/init\.d/)keepalived (stop|restart)|` +
		`(killall|pkill)( -\w+)* keepalived) `)
)

// search finds the usual commands that stop keepalived in code that cannot be parsed, after its first lines. That idiom is worth
// a guess: unlike the others, it leaves a check that passes.
func (w *walker) search(at situation, code string, skipped int) {
	for i, line := range strings.Split(code, "\n") {
		command := stopCommand.FindString(punctuation.ReplaceAllString(comment.ReplaceAllString(line, "")+" ", " "))
		if command == "" || i < skipped {
			continue
		}

		if !at.inline {
			at.line = i + 1
		}
		w.steps = append(w.steps, step{situation: at.then(outcome{}), words: strings.Fields(command)})
	}
}

// skipComputed reports a line whose program only a run would reveal.
func (w *walker) skipComputed(s step) {
	w.skip(s.file, "its program is known only at run time", reviewManually)
	w.unread[len(w.unread)-1].Line = s.line
}
