package idiom

import (
	"path"
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// Limits for scripts that recurse or grow without bound.
const (
	maxDepth = 12
	maxWork  = 50_000
)

// walker visits every branch of a script once, in order. A variable has the value of its latest assignment.
type walker struct {
	shell
	host Host
	// given are the arguments of the configured command. Unlike variables, they are certain.
	given  []string
	steps  []step
	unread []Finding
	work   int
	// traced has the assignments whose value has the traceMark, as NAME=VALUE.
	traced []string
	// unsetUses has the last use of each variable that the script has not set.
	unsetUses map[string]situation
}

// shell is the state that a child process cannot change.
type shell struct {
	variables map[string]string
	functions map[string]function
	// parameters starts with $0.
	parameters []string
	dir        string
	// exitsOnError is set -e.
	exitsOnError bool
}

type function struct {
	file string
	body *syntax.Stmt
}

func (s situation) inFunction(f function) situation {
	s.file, s.onReturn = f.file, s.after
	s.depth++
	return s
}

// walk visits a command and the scripts that it runs.
func walk(h Host, command []string) *walker {
	w := &walker{host: h, given: command[1:], shell: shell{dir: "/", variables: map[string]string{"HOME": "~"}, functions: map[string]function{}}}
	w.unsetUses = map[string]situation{}
	w.call(situation{after: outcome{ifFailed: true}}, command)
	return w
}

// spend reports whether the walk may continue.
func (w *walker) spend(at situation) bool {
	if w.work++; w.work == maxWork {
		w.skip(at.file, "it is too complex", reviewManually)
	}
	return w.work < maxWork
}

func (w *walker) list(at situation, list []*syntax.Stmt) {
	// An outcome depends on the functions that later statements call.
	for _, s := range list {
		if f, is := s.Cmd.(*syntax.FuncDecl); is && f.Name != nil {
			w.functions[f.Name.Value] = function{at.file, f.Body}
		}
	}

	situations := make([]situation, len(list))
	for i, s := range slices.Backward(list) {
		situations[i] = at
		at.after, at.tested = w.before(at, s), at.captured || usesStatus(s)
	}
	for i, s := range list {
		w.statement(situations[i], s)
	}
}

func (w *walker) statement(at situation, s *syntax.Stmt) {
	if !w.spend(at) {
		return
	}

	if !at.inline {
		at.line = int(s.Pos().Line())
	}
	if w.exitsOnError && !at.tested {
		at.after.ifFailed = at.onExit.ifFailed
	}
	if s.Negated {
		at.after, at.tested = outcome{at.after.ifFailed, at.after.ifPassed}, true
	}
	if s.Background {
		at.after, at.background = regardless(at.after.ifPassed), true
	}

	for _, r := range s.Redirs {
		w.redirect(at, r)
		if r.Op == syntax.RdrIn {
			at.input = w.steps[len(w.steps)-1:]
		}
	}
	if s.Cmd != nil {
		w.command(at, s.Cmd)
	}
}

func (w *walker) redirect(at situation, r *syntax.Redirect) {
	s := step{situation: at, dir: w.dir}
	switch file := s.absolute(w.text(at, r.Word)); r.Op {
	case syntax.RdrIn:
		s.reads = file
	case syntax.DplIn, syntax.DplOut, syntax.WordHdoc, syntax.Hdoc, syntax.DashHdoc:
		w.text(at, r.Hdoc)
		return
	default:
		s.writes = file
	}
	w.steps = append(w.steps, s)
}

func (w *walker) command(at situation, command syntax.Command) {
	// A condition or a loop's body is not the last command, and the body may never run.
	inner := at.then(regardless(at.after.failsAnyway()))
	condition := at.then(outcome{})
	condition.tested = true

	switch c := command.(type) {
	case *syntax.FuncDecl: // it runs where it is called
	case *syntax.CallExpr:
		w.assign(at, c.Assigns)
		w.call(at, w.fields(at, c.Args))
	case *syntax.DeclClause:
		w.assign(at, c.Args)
	case *syntax.Block:
		w.list(at, c.Stmts)
	case *syntax.Subshell:
		at.onExit = at.after
		w.list(at, c.Stmts)
	case *syntax.BinaryCmd:
		w.binary(at, c)
	case *syntax.IfClause:
		for ; c != nil; c = c.Else {
			w.list(condition, c.Cond)
			w.list(at.ifStateIn(comparedStates(c.Cond)), c.Then)
		}
	case *syntax.WhileClause:
		w.list(condition, c.Cond)
		w.repeat(inner, c)
	case *syntax.ForClause:
		w.loop(inner, c)
	case *syntax.CaseClause:
		w.choose(at, c)
	case *syntax.TimeClause:
		if c.Stmt != nil {
			w.statement(at, c.Stmt)
		}
	default: // [[ ]] and arithmetic
		w.call(at, append([]string{"test"}, w.wordsIn(at, c)...))
	}
}

func (w *walker) binary(at situation, c *syntax.BinaryCmd) {
	isPipe := c.Op == syntax.Pipe || c.Op == syntax.PipeAll
	left := at.then(w.afterLeft(at, c))
	ignoresFailure := c.Op == syntax.OrStmt && isCallOf(c.Y, "true :") && !at.captured
	left.tested = !isPipe || at.decides()

	start := len(w.steps)
	w.statement(left, c.X)
	for i := start; ignoresFailure && i < len(w.steps); i++ {
		w.steps[i].tested = w.steps[i].captured
	}

	if isPipe {
		at.input = w.steps[start:]
	}
	w.statement(at, c.Y)
}

func isCallOf(s *syntax.Stmt, programs string) bool {
	c, is := s.Cmd.(*syntax.CallExpr)
	return is && len(c.Args) > 0 && among(c.Args[0].Lit(), programs)
}

// repeat visits the body of a while loop, and adds a step if the loop is endless.
func (w *walker) repeat(at situation, c *syntax.WhileClause) {
	start := len(w.steps)
	w.list(at, c.Do)

	isUnconditional := !c.Until && len(c.Cond) == 1 && isCallOf(c.Cond[0], "true :")
	leaves := func(s step) bool { return s.is("break exit return exec") }
	if isUnconditional && !slices.ContainsFunc(w.steps[start:], leaves) {
		w.steps = append(w.steps, step{situation: at, endless: true})
	}
}

func (w *walker) loop(at situation, c *syntax.ForClause) {
	over, hasWords := c.Loop.(*syntax.WordIter)
	if !hasWords || len(over.Items) == 0 {
		w.list(at, c.Do)
		return
	}

	for _, value := range w.fields(at, over.Items) {
		w.variables[over.Name.Value] = value
		w.list(at, c.Do)
	}
}

// choose visits only the branch that a given argument selects, because one script often serves as both check and hook.
func (w *walker) choose(at situation, c *syntax.CaseClause) {
	value := w.text(at, c.Word)
	isCertain := slices.Contains(w.given, value) && !isUnknown(value)
	matches := func(pattern string) bool {
		is, _ := path.Match(pattern, value) // a malformed pattern matches nothing
		return is || pattern == "*"
	}

	for _, item := range c.Items {
		patterns := w.fields(at, item.Patterns)
		isCertain = isCertain && item.Op == syntax.Break && !slices.ContainsFunc(patterns, isUnknown)
		if isCertain && !slices.ContainsFunc(patterns, matches) {
			continue
		}

		branch := at
		if !isCertain {
			branch = at.ifStateIn(patterns)
		}
		w.list(branch, item.Stmts)
		if isCertain {
			return
		}
	}
}
