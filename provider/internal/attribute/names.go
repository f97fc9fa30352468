package attribute

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/agext/levenshtein"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// renamed has the nested attributes that 0.10.0 has removed. Their names are common, so a sibling identifies their object.
var renamed = map[string]struct{ sibling, replacement string }{
	"secret":         {"secret_wo_version", "secret_wo"},
	"secret_version": {"secret_wo_version", "secret_wo_version"},
	"tcp":            {"create", "connection_timeouts.tcp of lvs_ipvs_settings"},
	"tcp_fin":        {"create", "connection_timeouts.tcp_fin of lvs_ipvs_settings"},
	"udp":            {"create", "connection_timeouts.udp of lvs_ipvs_settings"},
}

// NoSuchName returns the message for an unknown attribute. It gives the replacement of a renamed one. Otherwise it lists the valid
// names and suggests the nearest.
func NoSuchName[V any](name string, attributes map[string]V) string {
	former, isFormerName := renamed[name]
	if _, inItsObject := attributes[former.sibling]; isFormerName && inItsObject {
		return fmt.Sprintf("there is no attribute %q anymore: use %s", name, former.replacement)
	}

	message := fmt.Sprintf("there is no attribute %q: use %s", name, strings.Join(slices.Sorted(maps.Keys(attributes)), ", "))
	if intended := IntendedName(name, attributes); intended != "" {
		message += fmt.Sprintf(" (did you mean %q?)", intended)
	}
	return message
}

// IntendedName returns the attribute of which a name is the former name or probably a misspelling, or "".
func IntendedName[V any](name string, attributes map[string]V) (intended string) {
	name = strings.ToLower(name)
	former, isFormerName := renamed[name]
	if _, hasReplacement := attributes[former.replacement]; isFormerName && hasReplacement {
		return former.replacement
	}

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

// ByAttributeName rewrites a director's message about a field to use the attribute's name in the configuration.
func ByAttributeName(e spec.FieldError, at string) string {
	if at != e.Pointer+"_wo" {
		return e.Detail
	}
	field := e.Pointer[strings.LastIndex(e.Pointer, "/")+1:]
	return regexp.MustCompile(`\b`+regexp.QuoteMeta(field)+`(_version)?\b`).ReplaceAllString(e.Detail, field+"_wo${1}")
}
