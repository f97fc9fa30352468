package spec

import (
	"fmt"
	"strings"
)

// Strings returns the text form of each value, or nil if there are none.
func Strings[T fmt.Stringer](all []T) (texts []string) {
	for _, v := range all {
		texts = append(texts, v.String())
	}
	return texts
}

// Join joins the text forms of values.
func Join[T fmt.Stringer](all []T, separator string) string {
	return strings.Join(Strings(all), separator)
}

// FirstFew joins up to three names, and counts the others.
func FirstFew(names []string) string { return FirstN(names, 3) }

// FirstN joins up to n names, and counts the others.
func FirstN(names []string, n int) string {
	text := strings.Join(names[:min(n, len(names))], ", ")
	if len(names) > n {
		text += fmt.Sprintf(" and %d more", len(names)-n)
	}
	return text
}

// Count returns a number with its noun, such as "1 connection" or "2 connections". The noun must have a regular plural.
func Count[N int | uint32 | uint64 | int64](n N, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
