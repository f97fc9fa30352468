package attribute

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/agext/levenshtein"
)

// NoSuchName returns the message for an unknown attribute, which lists the valid names and suggests the nearest.
func NoSuchName[V any](name string, attributes map[string]V) string {
	message := fmt.Sprintf("there is no attribute %q: use %s", name, strings.Join(slices.Sorted(maps.Keys(attributes)), ", "))
	if intended := IntendedName(name, attributes); intended != "" {
		message += fmt.Sprintf(" (did you mean %q?)", intended)
	}
	return message
}

// IntendedName returns the attribute of which a name is probably a misspelling, or "".
func IntendedName[V any](name string, attributes map[string]V) (intended string) {
	name = strings.ToLower(name)
	best := 0
	for _, valid := range slices.Sorted(maps.Keys(attributes)) {
		// Two edits turn a short name into another word, unless they only swap letters.
		tolerated := 2
		if len(valid) < 6 && !haveSameLetters(name, valid) {
			tolerated = 1
		}
		if edits := levenshtein.Distance(name, valid, nil); edits <= tolerated && (intended == "" || edits < best) {
			intended, best = valid, edits
		}
	}
	return intended
}

func haveSameLetters(a, b string) bool {
	return slices.Equal(slices.Sorted(slices.Values([]rune(a))), slices.Sorted(slices.Values([]rune(b))))
}
