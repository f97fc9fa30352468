package config

import (
	"cmp"
	"fmt"
	"regexp"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// maxNesting limits bracket depth. Valid settings need three levels. The HCL library parses and evaluates recursively, and a
// stack overflow would crash the agent.
const maxNesting = 1000

// checkLimits rejects input that would overwhelm the HCL library. The error starts with the line number.
func checkLimits(src []byte) error {
	tokens, _ := hclsyntax.LexConfig(src, "", hcl.InitialPos) // Parse reports syntax errors
	return cmp.Or(checkNesting(tokens), checkNumbers(tokens))
}

// hugeNumber matches a number with over 40 characters, or an exponent of three digits. Where a setting is a string, the HCL
// library writes out all digits, which takes minutes for 1e99999999.
var hugeNumber = regexp.MustCompile(`^.{41}|[eE][+-]?\d{3}`)

// checkNumbers does not quote the number, which may be a secret without its quotes.
func checkNumbers(tokens hclsyntax.Tokens) error {
	for _, t := range tokens {
		if t.Type == hclsyntax.TokenNumberLit && hugeNumber.Match(t.Bytes) {
			return fmt.Errorf("%d: a number has more digits than any setting accepts: correct it, or put it in quotes if it is text", t.Range.Start.Line)
		}
	}
	return nil
}

// checkNesting rejects input that is nested too deeply.
//
// An operator counts like a bracket that stays open, because a chain of them nests, too. No setting needs any.
func checkNesting(tokens hclsyntax.Tokens) error {
	depth := 0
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
