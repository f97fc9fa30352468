package idiom

import (
	"slices"
	"strconv"

	"mvdan.cc/sh/v3/syntax"
)

// outcome tells whether the whole script is certain to fail if a command has passed, and if it has failed.
type outcome struct{ ifPassed, ifFailed bool }

func (o outcome) failsAnyway() bool { return o.ifPassed && o.ifFailed }

// regardless is the outcome of a command whose status is ignored.
func regardless(fails bool) outcome { return outcome{fails, fails} }

func (s situation) then(after outcome) situation {
	s.after = after
	return s
}

// before returns the outcome of a command that the statements follow.
func (w *walker) before(at situation, list ...*syntax.Stmt) outcome {
	for _, s := range slices.Backward(list) {
		if s.Negated || s.Background {
			at.after = regardless(at.after.failsAnyway())
		} else {
			at.after = w.beforeCommand(at, s.Cmd)
		}
	}
	return at.after
}

func (w *walker) beforeCommand(at situation, command syntax.Command) outcome {
	if !w.spend(at) {
		return outcome{}
	}

	fails := at.after.failsAnyway()
	switch c := command.(type) {
	case *syntax.CallExpr:
		return w.beforeCall(at, c)
	case *syntax.Block:
		return w.before(at, c.Stmts...)
	case *syntax.BinaryCmd:
		return w.before(at.then(w.afterLeft(at, c)), c.X)
	case *syntax.IfClause:
		otherwise := at.after.ifPassed || len(c.Cond) == 0 // an else has no condition
		if c.Else != nil {
			otherwise = w.beforeCommand(at, c.Else).failsAnyway()
		}
		fails = otherwise && w.before(at, c.Then...).failsAnyway()
	case *syntax.CaseClause:
		for _, item := range c.Items {
			fails = fails && w.before(at, item.Stmts...).failsAnyway()
		}
	case *syntax.ForClause:
		fails = fails && w.before(at, c.Do...).failsAnyway()
	case *syntax.WhileClause:
		fails = fails && w.before(at, c.Do...).failsAnyway()
	}
	return regardless(fails)
}

// afterLeft returns the outcome of the left side of &&, || or a pipe.
func (w *walker) afterLeft(at situation, c *syntax.BinaryCmd) outcome {
	switch c.Op {
	case syntax.AndStmt:
		return outcome{w.before(at, c.Y).ifPassed, at.after.ifFailed}
	case syntax.OrStmt:
		return outcome{at.after.ifPassed, w.before(at, c.Y).ifFailed}
	}
	return regardless(at.after.failsAnyway())
}

func (w *walker) beforeCall(at situation, c *syntax.CallExpr) outcome {
	name := ""
	if len(c.Args) > 0 {
		name = c.Args[0].Lit()
	}

	switch f, isFunction := w.functions[name]; {
	case name == "exit":
		return withStatus(at.onExit, c.Args[1:])
	case name == "return":
		return withStatus(at.onReturn, c.Args[1:])
	case baseName(name) == "false":
		return regardless(at.after.ifFailed)
	case isFunction && at.depth < maxDepth:
		return w.before(at.inFunction(f), f.body)
	}
	return regardless(at.after.failsAnyway())
}

// withStatus returns the outcome of the command before an exit or a return.
func withStatus(of outcome, arguments []*syntax.Word) outcome {
	if len(arguments) == 0 || usesStatus(arguments[0]) {
		return of
	}

	switch status, err := strconv.Atoi(arguments[0].Lit()); {
	case err != nil:
		return regardless(of.failsAnyway())
	case status == 0:
		return regardless(of.ifPassed)
	}
	return regardless(of.ifFailed)
}

// usesStatus reports whether code contains $?.
func usesStatus(code syntax.Node) (uses bool) {
	syntax.Walk(code, func(n syntax.Node) bool {
		if p, is := n.(*syntax.ParamExp); is && p.Param != nil && p.Param.Value == "?" {
			uses = true
		}
		return !uses
	})
	return uses
}
