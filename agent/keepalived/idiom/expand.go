package idiom

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

const (
	// unknown stands for text that only a run would reveal, and keepalivedPID for the output of a search for keepalived.
	unknown       = "$?"
	keepalivedPID = "$KEEPALIVED"
	// separator marks where the shell splits a word. A script cannot contain it.
	separator = "\x00"
	// maxWord bounds a variable that doubles in a loop.
	maxWord = 4096
)

func (w *walker) assign(at situation, all []*syntax.Assign) {
	for _, a := range all {
		if a.Name == nil || a.Naked {
			continue
		}

		value := w.text(at, a.Value)
		if a.Array != nil {
			value = separator + strings.Join(w.wordsIn(at, a.Array), separator)
		}
		if a.Append {
			value = w.variables[a.Name.Value] + value
		}
		if strings.Contains(value, traceMark) {
			w.traced = append(w.traced, a.Name.Value+"="+value)
		}

		// An option that may replace a default file, as in --config) FILE=$2, usually does not.
		if isOptional := strings.HasPrefix(value, "$") && value != keepalivedPID; isOptional && isDefaultFile(w.variables[a.Name.Value]) {
			continue
		}
		w.variables[a.Name.Value] = value[:min(len(value), maxWord)]
		if a.Name.Value == "PATH" && !w.host.isDirector() {
			w.mayUseDirectories(at, value)
		}
	}
}

// mayUseDirectories adds a step that decides nothing for each directory of a PATH. Only the director shows which programs they
// have. Many scripts add ~/bin by habit.
func (w *walker) mayUseDirectories(at situation, list string) {
	for dir := range strings.SplitSeq(list, ":") {
		if !among(dir, "~/bin /root/bin") {
			w.steps = append(w.steps, step{situation: at.then(regardless(true)), reads: dir})
		}
	}
}

func isDefaultFile(value string) bool { return path.IsAbs(value) || strings.HasPrefix(value, "~/") }

// fields expands and splits words. Like all expansions, it visits their command substitutions.
func (w *walker) fields(at situation, words []*syntax.Word) (all []string) {
	for _, word := range words {
		all = append(all, strings.Split(w.expand(at, word.Parts, separator), separator)...)
	}
	return slices.DeleteFunc(all, func(field string) bool { return field == "" })
}

// text expands a word, which may be nil, without splitting it.
func (w *walker) text(at situation, word *syntax.Word) string {
	if word == nil {
		return ""
	}
	return strings.ReplaceAll(w.expand(at, word.Parts, " "), separator, " ")
}

// wordsIn expands the words of an expression.
func (w *walker) wordsIn(at situation, expression syntax.Node) (all []string) {
	syntax.Walk(expression, func(n syntax.Node) bool {
		word, is := n.(*syntax.Word)
		if is {
			all = append(all, w.text(at, word))
		}
		return !is
	})
	return all
}

// expand joins the parts of a word. space replaces the spaces in the values of variables.
func (w *walker) expand(at situation, parts []syntax.WordPart, space string) string {
	var b strings.Builder
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.Lit:
			b.WriteString(strings.ReplaceAll(p.Value, `\`, ""))
		case *syntax.SglQuoted:
			b.WriteString(p.Value)
		case *syntax.DblQuoted:
			b.WriteString(w.expand(at, p.Parts, " "))
		case *syntax.ParamExp:
			b.WriteString(strings.ReplaceAll(w.parameter(at, p), " ", space))
		case *syntax.CmdSubst:
			b.WriteString(w.substitute(at, p.Stmts))
		case *syntax.ProcSubst:
			b.WriteString(w.substitute(at, p.Stmts))
		default:
			w.wordsIn(at, p)
			b.WriteString(unknown)
		}
	}
	return b.String()[:min(b.Len(), maxWord)]
}

func (w *walker) parameter(at situation, p *syntax.ParamExp) string {
	if isComputed := p.Param == nil || p.Length || p.Excl || p.Slice != nil || p.Repl != nil; isComputed {
		return unknown
	}

	value, isSet := w.lookUp(at, p.Param.Value)
	if p.Exp == nil {
		return value
	}

	operator, operand := p.Exp.Op.String(), w.text(at, p.Exp.Word)
	switch {
	case among(operator, "- :- = :=") && !isSet:
		if strings.HasSuffix(operator, "=") {
			w.variables[p.Param.Value] = operand
		}
		return operand
	case among(operator, "- :- = := ? :?"):
		return value
	case operator == "%" && operand == "/*" && isSet:
		return path.Dir(value)
	}
	return unknown
}

func (w *walker) lookUp(at situation, name string) (value string, isSet bool) {
	position, err := strconv.Atoi(name)
	switch value, isSet := w.variables[name]; {
	case isSet:
		return value, value != ""
	case err == nil && position < len(w.parameters):
		return w.parameters[position], true
	case among(name, "@ *") && len(w.parameters) > 1:
		return strings.Join(w.parameters[1:], separator), true
	case name == "BASH_SOURCE":
		return at.file, true
	case name == "PPID" && at.depth == 1:
		return keepalivedPID, true
	}

	w.unsetUses[name] = at
	return "$" + name, false
}

// substitute returns the output of the commands with which scripts locate programs, their own directory and keepalived.
func (w *walker) substitute(at situation, list []*syntax.Stmt) string {
	at.tested, at.captured = true, true
	at.after, at.onExit = outcome{}, outcome{}

	start, dir := len(w.steps), w.dir
	w.list(at, list)
	w.dir = dir
	steps := w.steps[start:]
	if len(steps) == 0 {
		return unknown
	}

	final := steps[len(steps)-1]
	switch operand := last(final.operands()); {
	case slices.ContainsFunc(steps, step.queriesKeepalived):
		return keepalivedPID
	case final.is("which command type readlink realpath"):
		return operand
	case final.is("dirname") && !isUnknown(operand):
		return path.Dir(operand)
	case final.is("pwd"):
		return final.dir
	}
	return unknown
}
