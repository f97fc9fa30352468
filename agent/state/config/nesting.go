package config

import (
	"fmt"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// maxNesting limits bracket depth. Valid settings need three levels. The HCL library parses and evaluates recursively, and a
// stack overflow would crash the agent.
const maxNesting = 1000

// checkNesting rejects input that is nested too deeply. The error starts with the line number.
//
// An operator counts like a bracket that stays open, because a chain of them nests, too. No setting needs any.
func checkNesting(src []byte) error {
	depth := 0
	tokens, _ := hclsyntax.LexConfig(src, "", hcl.InitialPos) // Parse reports syntax errors
	for _, t := range tokens {
		switch t.Type {
		case hclsyntax.TokenCBrace, hclsyntax.TokenCBrack, hclsyntax.TokenCParen:
			depth--
		case hclsyntax.TokenIdent, hclsyntax.TokenEqual, hclsyntax.TokenComma, hclsyntax.TokenColon,
			hclsyntax.TokenOQuote, hclsyntax.TokenCQuote, hclsyntax.TokenQuotedLit,
			hclsyntax.TokenOHeredoc, hclsyntax.TokenCHeredoc, hclsyntax.TokenStringLit, hclsyntax.TokenNumberLit,
			hclsyntax.TokenComment, hclsyntax.TokenNewline, hclsyntax.TokenEOF,
			hclsyntax.TokenInvalid, hclsyntax.TokenBadUTF8:
		default:
			depth++
		}
		if depth > maxNesting {
			return fmt.Errorf("%d: brackets or operators nest more than %d deep, which no setting requires: check that this is the right file", t.Range.Start.Line, maxNesting)
		}
	}
	return nil
}
