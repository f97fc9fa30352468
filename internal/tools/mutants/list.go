package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"slices"
)

// replacements defines the mutation types of Gremlins.
var replacements = map[string]map[token.Token]token.Token{
	"ARITHMETIC_BASE":       {token.ADD: token.SUB, token.SUB: token.ADD, token.MUL: token.QUO, token.QUO: token.MUL, token.REM: token.MUL},
	"CONDITIONALS_BOUNDARY": {token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR},
	"CONDITIONALS_NEGATION": {
		token.EQL: token.NEQ, token.NEQ: token.EQL, token.LSS: token.GEQ, token.GEQ: token.LSS, token.GTR: token.LEQ, token.LEQ: token.GTR,
	},
	"INCREMENT_DECREMENT": {token.INC: token.DEC, token.DEC: token.INC},
	"INVERT_LOGICAL":      {token.LAND: token.LOR, token.LOR: token.LAND},
}

// source is a parsed file.
type source struct {
	*token.File
	text string
	tree *ast.File
}

// mutant replaces one operator.
type mutant struct {
	file     *source
	pos      token.Pos
	from, to token.Token
}

func (m mutant) String() string {
	return fmt.Sprintf("%s: survived with %s instead of %s", m.file.Position(m.pos), m.to, m.from)
}

// load reads the mutants of a package from a Gremlins report, in source order.
func load(list, dir string) (mutants []mutant, _ error) {
	var report struct {
		Files []struct {
			Name      string `json:"file_name"`
			Mutations []struct {
				Type         string
				Line, Column int
			}
		}
	}
	data, err := os.ReadFile(list)
	if err == nil {
		err = json.Unmarshal(data, &report)
	}
	if err != nil {
		return nil, fmt.Errorf("read -list: %w", err)
	}
	for _, f := range report.Files {
		if filepath.Dir(f.Name) != "." { // a subpackage
			continue
		}
		file, err := parse(filepath.Join(dir, f.Name))
		if err != nil {
			return nil, err
		}
		for _, listed := range f.Mutations {
			m := mutant{file: file}
			m.pos, m.from = file.operatorAt(listed.Line, listed.Column)
			if m.to = replacements[listed.Type][m.from]; m.to == token.ILLEGAL {
				return nil, fmt.Errorf("%s:%d:%d: cannot apply %s: the list is stale, or the type is unsupported", f.Name, listed.Line, listed.Column, listed.Type)
			}
			mutants = append(mutants, m)
		}
	}
	slices.SortFunc(mutants, func(a, b mutant) int {
		return cmp.Or(cmp.Compare(a.file.Name(), b.file.Name()), cmp.Compare(a.pos, b.pos), cmp.Compare(a.to, b.to))
	})
	return mutants, nil
}

func parse(path string) (*source, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	files := token.NewFileSet()
	tree, err := parser.ParseFile(files, path, text, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	return &source{files.File(tree.Pos()), string(text), tree}, nil
}

// operatorAt returns the operator at a position, or token.ILLEGAL.
func (s *source) operatorAt(line, column int) (pos token.Pos, operator token.Token) {
	for node := range ast.Preorder(s.tree) {
		switch n := node.(type) {
		case *ast.BinaryExpr:
			pos, operator = n.OpPos, n.Op
		case *ast.UnaryExpr:
			pos, operator = n.OpPos, n.Op
		case *ast.IncDecStmt:
			pos, operator = n.TokPos, n.Tok
		}
		if p := s.Position(pos); p.Line == line && p.Column == column {
			return pos, operator
		}
	}
	return token.NoPos, token.ILLEGAL
}
