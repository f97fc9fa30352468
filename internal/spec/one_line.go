package spec

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxReason is how many bytes of an external text a reason quotes. Reasons go into logs and responses.
const MaxReason = 200

// Printable replaces each nonprintable character, such as a terminal control code or bidirectional override, with a space.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(text, "?"))
}

// OneLine turns an external text into one printable line of bounded length.
func OneLine(text string) string {
	text = strings.TrimSpace(Printable(text))
	if len(text) <= MaxReason {
		return text
	}

	cut := MaxReason
	for !utf8.RuneStart(text[cut]) {
		cut--
	}
	return text[:cut] + "…"
}
