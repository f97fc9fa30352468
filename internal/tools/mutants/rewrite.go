package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"path/filepath"
	"strings"
)

// selector is the environment variable that activates one mutant of a shared binary.
const selector = "LVS_MUTANT"

// If selector is set to surveying, the binary prints reachedPrefix and the index of each mutant whose condition it evaluates.
const (
	surveying     = "survey"
	reachedPrefix = "reached mutant"
)

// selection is the file that a shared binary adds to its package. It takes the package's name and the number of mutants.
const selection = `package %s
import ("os"; "sync/atomic")
var activeMutant = os.Getenv("` + selector + `")
var reachedMutants [%d]atomic.Bool
func isActiveMutant(index int, name string) bool {
	if activeMutant == "` + surveying + `" && !reachedMutants[index].Swap(true) {
		println("` + reachedPrefix + `", index)
	}
	return activeMutant == name
}`

// overlay maps paths to the contents that replace them in a build.
type overlay map[string]string

// isCondition reports whether the operator yields a boolean. Such mutants always compile, so they can share a binary.
func (m mutant) isCondition() bool {
	return m.from.Precedence() > token.LowestPrec && m.from.Precedence() <= token.EQL.Precedence()
}

// concatenates reports whether the operator evidently joins strings, which saves a failing build.
func (m mutant) concatenates() bool {
	for node := range ast.Preorder(m.file.tree) {
		if e, ok := node.(*ast.BinaryExpr); ok && e.OpPos == m.pos {
			return isString(e)
		}
	}
	return false
}

func isString(e ast.Expr) bool {
	if sum, ok := e.(*ast.BinaryExpr); ok {
		return sum.Op == token.ADD && (isString(sum.X) || isString(sum.Y))
	}
	literal, ok := e.(*ast.BasicLit)
	return ok && literal.Kind == token.STRING
}

// applied returns the file of a mutant with its operator replaced.
func (m mutant) applied() overlay {
	text, at := m.file.text, m.file.Offset(m.pos)
	return overlay{m.file.Name(): text[:at] + m.to.String() + text[at+len(m.from.String()):]}
}

// shared returns the package with all mutated conditions. At run time, selector holds the index of the active one.
func shared(mutants []mutant) overlay {
	files := overlay{}
	for _, m := range mutants {
		if s := m.file; files[s.Name()] == "" {
			files[s.Name()] = s.between(s.tree.FileStart, s.tree.Pos()) + s.selectable(s.tree, mutants)
			files[filepath.Join(filepath.Dir(s.Name()), "active_mutant.go")] = fmt.Sprintf(selection, s.tree.Name, len(mutants))
		}
	}
	return files
}

func (s *source) between(from, to token.Pos) string { return s.text[s.Offset(from):s.Offset(to)] }

// selectable returns the text of a node in which each condition evaluates either its original form or the active mutant.
func (s *source) selectable(root ast.Node, mutants []mutant) string {
	var out strings.Builder
	copied := root.Pos()
	ast.Inspect(root, func(node ast.Node) bool {
		e, ok := node.(*ast.BinaryExpr)
		if !ok {
			return true
		}
		text := fmt.Sprintf("%s %s %s", s.selectable(e.X, mutants), e.Op, s.selectable(e.Y, mutants))
		for i, m := range mutants {
			if m.file == s && m.pos == e.OpPos && m.isCondition() {
				mutated := fmt.Sprintf("(%s) %s (%s)", s.between(e.X.Pos(), e.X.End()), m.to, s.between(e.Y.Pos(), e.Y.End()))
				text = fmt.Sprintf(`(isActiveMutant(%[1]d, "%[1]d") && (%[2]s) || activeMutant != "%[1]d" && (%[3]s))`, i, mutated, text)
			}
		}
		out.WriteString(s.between(copied, e.Pos()) + text)
		copied = e.End()
		return false
	})
	return out.String() + s.between(copied, root.End())
}
