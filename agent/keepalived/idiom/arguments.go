package idiom

import (
	"slices"
	"strings"
)

// traceMark follows the argument that Trace looks for. It has no meaning for a shell.
const traceMark = "\x01"

// Trace reports whether a command's scripts pass its word at that index to one of the places that find selects. find returns
// parts of a command, or of an assignment, which it gets as the single word NAME=VALUE.
func (h Host) Trace(command []string, word int, find func(words []string) []string) bool {
	// A comparison of values would confuse the argument with equal text in the script.
	marked := slices.Clone(command)
	marked[word] += traceMark

	isMarked := func(part string) bool { return strings.Contains(part, traceMark) }
	reaches := func(words []string) bool {
		return slices.ContainsFunc(words, isMarked) && slices.ContainsFunc(find(words), isMarked)
	}

	w := walk(h, marked)
	return slices.ContainsFunc(w.steps, func(s step) bool { return reaches(s.words) }) ||
		slices.ContainsFunc(w.traced, func(assignment string) bool { return reaches([]string{assignment}) })
}
