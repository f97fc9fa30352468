package idiom

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// wrapper is a program that runs its arguments as a command.
type wrapper struct {
	// valued has the options that take a value, and operands counts its own operands before the command.
	valued   string
	operands int
}

var wrappers = map[string]wrapper{
	"busybox": {}, "command": {}, "nohup": {}, "setsid": {}, "stdbuf": {}, "time": {},
	"doas":        {valued: "-u"},
	"env":         {valued: "-u -C"},
	"exec":        {valued: "-a"},
	"flock":       {valued: "-w -E --timeout", operands: 1},
	"ionice":      {valued: "-c -n"},
	"nice":        {valued: "-n"},
	"runuser":     {valued: "-u -g"},
	"ssh":         {valued: "-i -l -o -p -F -J", operands: 1},
	"sshpass":     {valued: "-p -f"},
	"sudo":        {valued: "-u -g -p --user"},
	"systemd-run": {valued: "-u -p -E --unit --property"},
	"taskset":     {operands: 1},
	"timeout":     {valued: "-s -k --signal --kill-after", operands: 1},
	"xargs":       {valued: "-I -n -P -L -d"},
}

// unwrap returns the command in a wrapper's arguments.
func (x wrapper) unwrap(words []string) []string {
	for ; len(words) > 0; words = rest(words) {
		name, _, assigns := strings.Cut(words[0], "=")
		switch {
		case among(words[0], x.valued):
			words = rest(words)
		case isOption(words[0]), assigns && !strings.Contains(name, " "):
		case x.operands > 0:
			x.operands--
		default:
			return words
		}
	}
	return nil
}

// call records a simple command, and visits the code that it runs.
func (w *walker) call(at situation, words []string) {
	if len(words) == 0 || at.depth > maxDepth || !w.spend(at) {
		return
	}

	if f, isFunction := w.functions[words[0]]; isFunction {
		outer := w.parameters
		w.parameters = append([]string{first(outer)}, words[1:]...)
		delete(w.functions, words[0]) // a recursion adds no steps
		w.statement(at.inFunction(f), f.body)
		w.parameters, w.functions[words[0]] = outer, f
		return
	}

	s, i := step{situation: at, words: words, dir: w.dir}, len(w.steps)
	s.executable = w.locate(s, words[0])
	for name := range strings.FieldsSeq(dotFiles[s.program()].variables) {
		s.credentials = cmp.Or(s.credentials, w.variables[name])
	}

	w.steps = append(w.steps, s)
	w.applyBuiltin(s)
	followed := w.follow(s)
	w.steps[i].followed = followed
}

// applyBuiltin tracks the commands that change the shell's state.
func (w *walker) applyBuiltin(s step) {
	switch s.program() {
	case "cd", "pushd":
		w.dir = s.absolute(first(s.operands()))
	case "shift":
		count, err := strconv.Atoi(first(s.operands()))
		if err != nil || count < 0 {
			count = 1
		}
		arguments := rest(w.parameters)
		w.parameters = append([]string{first(w.parameters)}, arguments[min(count, len(arguments)):]...)
	case "set":
		w.exitsOnError = (w.exitsOnError || s.hasLetter("e") || s.has("errexit")) && !s.has("+e")
	case "read":
		for _, name := range s.operands() {
			w.variables[name] = s.inputText()
		}
	case "wait":
		for i := range w.steps {
			w.steps[i].background = w.steps[i].background && w.steps[i].file != s.file
		}
	}
}

// inputText stands for what a command reads from its pipe.
func (s step) inputText() string {
	printsPID := func(earlier step) bool {
		return earlier.queriesKeepalived() || earlier.has(keepalivedPID) || earlier.reads == keepalivedPID
	}
	if slices.ContainsFunc(s.input, printsPID) {
		return keepalivedPID
	}
	return unknown
}

// follow visits the command or script that a step runs, and reports whether there is one.
func (w *walker) follow(s step) bool {
	s.switched = s.switched || s.is("su runuser") || s.is("sudo") && s.has("-u")
	at := s.situation
	x, isWrapper := wrappers[s.program()]
	afterOptions := wrapper{valued: "-o -eo -euo"}.unwrap(s.arguments())

	switch code := s.valueOf("-c -lc --command"); {
	case s.is("eval"):
		w.inline(at, strings.Join(s.arguments(), " "))
	case s.is("trap"):
		at.trapped = true
		w.inline(at.then(outcome{}), first(s.operands()))
	case s.is("su runuser flock") && code != "":
		w.inChild(at, nil, func(at situation) { w.inline(at, code) })
	case s.is(shells) && hasCodeOption(s, afterOptions):
		operands := s.operands()
		w.inChild(at, rest(operands), func(at situation) { w.inline(at, first(operands)) })
	case s.is(shells) && len(afterOptions) == 0:
		w.skip(at.file, "it passes commands to a shell's input", reviewManually)
	case s.is(shells) && step{words: afterOptions}.isInitScript():
		w.call(at, afterOptions)
	case s.is(shells):
		return w.script(s, s.absolute(afterOptions[0]), afterOptions[1:])
	case s.is(". source"):
		w.source(s)
	case s.is("command") && among(first(s.arguments()), "-v -V"):
		return false
	case s.is("run-parts") || strings.HasPrefix(s.program(), "$") || strings.HasPrefix(s.program(), "*"):
		w.skipComputed(s)
		return false
	case isWrapper:
		w.wrapped(s, x.unwrap(s.arguments()))
	case otherInterpreter.MatchString(s.program()):
		w.skipInterpreted(s)
		return false
	default:
		return s.control().verb == "" && w.script(s, s.executable, s.arguments())
	}
	return true
}

// hasCodeOption reports whether a shell has -c before its operands.
func hasCodeOption(s step, operands []string) bool {
	s.words = s.words[:len(s.words)-len(operands)]
	return s.hasLetter("c")
}

func (w *walker) wrapped(s step, command []string) {
	at := s.situation
	at.detached = at.detached || s.is("nohup setsid")
	at.background = at.background || s.is("setsid") && among(first(s.arguments()), "-f --fork")
	at.elsewhere = at.elsewhere || s.is("ssh systemd-run")

	switch {
	case len(command) == 0:
	case s.is("ssh"):
		w.inChild(at.then(outcome{}), nil, func(at situation) { w.inline(at, strings.Join(command, " ")) })
	case s.is("xargs"): // it may not run the command at all
		w.call(at.then(regardless(at.after.failsAnyway())), append(slices.Clone(command), s.inputText()))
	case s.is("exec"):
		w.call(at.then(at.onExit), command)
	default:
		w.call(at, command)
	}
}
