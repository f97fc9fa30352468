package config

import (
	"fmt"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// maxNesting bounds how deep brackets may be in each other. The settings need three. The library reads and computes what
// is nested by recursion, and a stack that overflows ends the agent.
const maxNesting = 1000

// checkNesting refuses a text that nests too deep. The error begins with the number of the line.
//
// An operator counts like a bracket that stays open, because a chain of them nests, too. No setting needs any.
func checkNesting(src []byte) error {
	depth := 0
	tokens, _ := hclsyntax.LexConfig(src, "", hcl.InitialPos) // Parse reports mistakes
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
