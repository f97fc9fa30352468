package redact

import (
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// minValue is the length from which a sensitive value is recognized. Shorter ones occur by chance.
const minValue = 4

// ellipsis ends a truncated text.
const ellipsis = "…"

// Sensitive replaces what a text repeats of the sensitive values in v, a spec or a part of one.
//
// Most of a script or a request is ordinary text, which also occurs in every useful error. So unlike Hide, it does not look for
// arbitrary pieces, but for the parts that can be a credential.
func Sensitive[Spec any](text string, v Spec) string {
	hidden := make([]bool, len(text))
	for _, value := range spec.SensitiveValues(v) {
		for _, part := range credentialsIn(value) {
			if len(part) < minValue || isAddress(part) {
				continue
			}
			for _, form := range formsOf(part) {
				markRepetitions(hidden, text, form)
			}
		}
	}
	return replace(text, hidden, spec.HiddenValue)
}

// credentialsIn returns the parts of a value that can be a credential: all of it, what it assigns, the parameter of a short
// option, and each word that is not plain language.
func credentialsIn(value string) []string {
	value = strings.TrimSpace(value)
	parts := []string{value}
	if unescaped, err := url.QueryUnescape(value); err == nil && unescaped != value {
		parts = append(parts, unescaped)
		value += " " + unescaped
	}

	for word := range strings.FieldsFuncSeq(value, separatesWords) {
		if isAddress(word) {
			continue // the colons of an IPv6 address assign nothing
		}

		if i := strings.IndexAny(word, "=:"); i >= 0 {
			parts = append(parts, word[i+1:])
		} else if len(word) > 2 && word[0] == '-' && word[1] != '-' {
			parts = append(parts, word[2:])
		}

		pieces := strings.FieldsFunc(word, func(r rune) bool { return strings.ContainsRune("=:/@", r) })
		parts = append(parts, slices.DeleteFunc(pieces, isPlainWord)...)
	}
	return parts
}

// isAddress reports whether a word is an IP address. That is no credential, and an error is of little use without it.
func isAddress(word string) bool {
	address, err := netip.ParseAddr(word)
	return err == nil && address.Zone() == "" // a zone can be any text
}

func separatesWords(r rune) bool {
	return unicode.IsSpace(r) || strings.ContainsRune("\"'`&?,;(){}[]<>", r)
}

// isPlainWord reports whether a word is short, or looks like language, an option or a file name.
func isPlainWord(word string) bool {
	const longest = 15
	isUnusual := func(r rune) bool { return !unicode.IsLower(r) && !strings.ContainsRune("-_.", r) }
	return len(word) < minPiece || len(word) <= longest && !strings.ContainsFunc(word[1:], isUnusual)
}

// markRepetitions marks each occurrence of a form, and its beginning where the text is truncated.
func markRepetitions(hidden []bool, text, form string) {
	if len(form) < minValue {
		return
	}

	for start := range len(text) {
		rest := text[start:]
		if !strings.HasPrefix(rest, form[:minValue]) {
			continue
		}

		beginning, _, isTruncated := strings.Cut(rest, ellipsis)
		isWord := isBoundary(text, start-1) && isBoundary(text, start+len(form))
		switch {
		case strings.HasPrefix(rest, form) && (isWord || !isPlainWord(form)):
			mark(hidden, start, start+len(form))
		case isTruncated && strings.HasPrefix(form, beginning):
			mark(hidden, start, start+len(beginning))
		}
	}
}
