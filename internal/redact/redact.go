// Package redact removes secrets from text that another program or host has produced. Such text rarely repeats a secret
// exactly: it may be truncated, split into user and password, escaped or encoded. So every recognizable piece counts.
package redact

import (
	"encoding/base64"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// marker replaces a piece of a secret.
const marker = "(secret)"

const (
	// minPiece is the length in bytes from which a piece of a secret is recognized anywhere. Shorter ones occur by chance.
	minPiece = 6
	// minWord is the length from which a piece is recognized if it is a whole word of the text.
	minWord = 3
)

// Hide replaces each word of a text that contains a piece of a secret.
func Hide(text string, secrets ...spec.Secret) string {
	return replace(text, find(text, secrets), marker)
}

// replace puts a marker in place of each run of hidden bytes.
func replace(text string, hidden []bool, marker string) string {
	var result strings.Builder
	for i := range len(text) {
		switch {
		case !hidden[i]:
			result.WriteByte(text[i])
		case i == 0 || !hidden[i-1]:
			result.WriteString(marker)
		}
	}
	return result.String()
}

// Cut ends a text at the first word that contains a piece of a secret. It is for the output of a program, which may have
// printed the rest of the secret in a form that cannot be recognized.
func Cut(text string, secrets ...spec.Secret) string {
	if first := slices.Index(find(text, secrets), true); first >= 0 {
		return text[:first] + marker
	}
	return text
}

// find reports for each byte of a text whether it must be hidden.
func find(text string, secrets []spec.Secret) []bool {
	hidden := make([]bool, len(text))
	for _, secret := range secrets {
		if secret == "" {
			continue
		}
		markPieces(hidden, text, formsOf(string(secret)))
		markShortWords(hidden, text, strings.TrimSpace(spec.Printable(string(secret))))
	}

	// What adjoins a piece is often more of the secret, after an escape sequence.
	for i := 1; i < len(text); i++ {
		if hidden[i-1] && !isDelimiter(text[i]) {
			hidden[i] = true
		}
	}
	for i := len(text) - 2; i >= 0; i-- {
		if hidden[i+1] && !isDelimiter(text[i]) {
			hidden[i] = true
		}
	}
	return hidden
}

// formsOf returns the usual ways in which a secret is written.
func formsOf(secret string) []string {
	forms := []string{secret, spec.Printable(secret), strconv.Quote(secret), url.QueryEscape(secret)}

	// Base64 encodes three bytes at a time, so its result depends on the length of what precedes the secret, such as a user name.
	for skipped := range min(3, len(secret)) {
		forms = append(forms, base64.StdEncoding.EncodeToString([]byte(secret[skipped:])))
	}
	return forms
}

// markPieces marks every run of minPiece bytes that is part of a form.
func markPieces(hidden []bool, text string, forms []string) {
	for start := 0; start+minPiece <= len(text); start++ {
		piece := text[start : start+minPiece]
		isIndentation := strings.TrimSpace(piece) == ""
		if !isIndentation && slices.ContainsFunc(forms, func(form string) bool { return strings.Contains(form, piece) }) {
			mark(hidden, start, start+minPiece)
		}
	}
}

// markShortWords marks what is too short for markPieces: a short secret, a short password in user:password, or the little
// that truncation has left of a long one.
func markShortWords(hidden []bool, text, secret string) {
	for start := range len(text) {
		for end := start + 1; end < start+minPiece && end <= len(text); end++ {
			piece := text[start:end]
			isWord := isBoundary(text, start-1) && isBoundary(text, end) && strings.TrimSpace(piece) == piece

			recognizable := isWord || len(piece) > minWord
			isWholeSecret := piece == secret && recognizable
			isFragment := isWord && len(piece) >= minWord && beginsOrEndsField(secret, piece)
			if isWholeSecret || isFragment {
				mark(hidden, start, end)
			}
		}
	}
}

// beginsOrEndsField reports whether a piece occurs in a secret at its start or end, or next to punctuation.
func beginsOrEndsField(secret, piece string) bool {
	for from := 0; ; from++ {
		offset := strings.Index(secret[from:], piece)
		if offset < 0 {
			return false
		}

		from += offset
		if isBoundary(secret, from-1) || isBoundary(secret, from+len(piece)) {
			return true
		}
	}
}

func mark(hidden []bool, start, end int) {
	for i := start; i < end; i++ {
		hidden[i] = true
	}
}

// isBoundary reports whether a position is outside a text, or has something other than an ASCII letter or digit.
func isBoundary(text string, at int) bool {
	if at < 0 || at >= len(text) {
		return true
	}

	switch c := text[at]; {
	case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9':
		return false
	}
	return true
}

// isDelimiter reports whether a byte separates a quoted value from the message around it.
func isDelimiter(c byte) bool { return strings.IndexByte(" \t\r\n'\"`", c) >= 0 }
