package keepalived

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
)

// MaskPrograms returns lines of agent.hcl for a terminal: the arguments in its program blocks have an ellipsis for each password.
// The programs are those of this host.
func MaskPrograms(text string) string {
	return maskPrograms(text, func(command []string) []string { return tracePasswords(idiom.Host{}, command).masked(command) })
}

// MaskedPrograms is MaskPrograms for the programs of the converted directors.
func (r *Result) MaskedPrograms() string { return maskPrograms(r.Programs, r.passwords.masked) }

func maskPrograms(text string, mask func(command []string) []string) string {
	// After an error, the body has what could be parsed.
	file, _ := hclsyntax.ParseConfig([]byte(text), "programs.hcl", hcl.InitialPos)

	var edits []textEdit
	for _, program := range file.Body.(*hclsyntax.Body).Blocks {
		for _, block := range append(hclsyntax.Blocks{program}, program.Body.Blocks...) {
			if arguments, exists := block.Body.Attributes["arguments"]; exists {
				edits = append(edits, maskArguments(program.Labels, arguments.Expr, mask)...)
			}
		}
	}

	// Replacing from the end keeps the other positions valid.
	slices.SortFunc(edits, func(a, b textEdit) int { return b.at.Start.Byte - a.at.Start.Byte })
	for _, edit := range edits {
		text = text[:edit.at.Start.Byte] + edit.text + text[edit.at.End.Byte:]
	}
	return text
}

type textEdit struct {
	at   hcl.Range
	text string
}

// maskArguments returns an edit for each argument with a password. program has the words that precede the arguments.
func maskArguments(program []string, list hcl.Expression, mask func([]string) []string) (edits []textEdit) {
	arguments, _ := hcl.ExprList(list) // any other expression has no arguments

	command := slices.Clone(program)
	for _, argument := range arguments {
		word := ""
		if value, _ := argument.Value(nil); value.IsKnown() && value.Type() == cty.String {
			word = value.AsString()
		}
		command = append(command, word)
	}

	for i, word := range mask(command)[len(program):] {
		if word != command[len(program)+i] {
			edits = append(edits, textEdit{arguments[i].Range(), quote(word)})
		}
	}
	return edits
}
