// Package drift compares a director's objects with the Terraform state, field by field.
package drift

import (
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Describe returns the drift of an object on one director as one line, "weight=9, want 1", or "".
func Describe[Spec any](actual, want Spec, kernel []spec.Drift) string {
	parts := Diff(actual, want)
	for _, d := range kernel {
		parts = append(parts, fmt.Sprintf("%s=%s, want %s", d.Field, d.Actual, d.Want))
	}
	return strings.Join(parts, "; ")
}

// Diff lists the fields in which two specs differ, sorted by name. It quotes no sensitive value. actual has placeholders only
// if spec.Reveal has failed, so that at least one of them differs.
func Diff[Spec any](actual, want Spec) []string {
	guess := spec.FillHidden(actual, want)
	parts := diffValues("", treeOf(guess), treeOf(want))

	hidden := HiddenFields(actual)
	switch {
	case hidden == nil, spec.HiddenFields(guess) != nil: // parts has those that want lacks
		return parts
	case len(hidden) == 1:
		return append(parts, hidden[0]+" differs")
	}
	return append(parts, "at least one of "+spec.FirstFew(hidden)+" differs")
}

// HiddenFields returns the names of the fields that have a placeholder.
func HiddenFields[Spec any](v Spec) (names []string) {
	for _, at := range spec.HiddenFields(v) {
		names = append(names, strings.Join(slices.Collect(jsontext.Pointer(at).Tokens()), "."))
	}
	return names
}

// tree is a part of a JSONTree to compare by, and the same part to show.
type tree struct{ exact, shown any }

func treeOf[Spec any](v Spec) tree {
	exact := JSONTree(v)
	if spec.SensitiveValues(v) == nil {
		return tree{exact, exact}
	}
	return tree{exact, JSONTree(spec.Hide(v))}
}

func (t tree) member(name string) tree {
	exact, _ := t.exact.(map[string]any)
	shown, _ := t.shown.(map[string]any)
	return tree{exact[name], shown[name]}
}

func diffValues(at string, actualTree, wantTree tree) []string {
	actual, want := actualTree.shown, wantTree.shown
	a, aIsObject := actual.(map[string]any)
	w, wIsObject := want.(map[string]any)
	if !aIsObject && !wIsObject {
		switch {
		case reflect.DeepEqual(actualTree.exact, wantTree.exact):
			return nil
		case reflect.DeepEqual(actual, want):
			return []string{at + " differs"}
		}
		actual, want = abbreviate(actual, want), abbreviate(want, actual)
		return []string{fmt.Sprintf("%s=%s, want %s", at, FormatValue(actual), FormatValue(want))}
	}

	if at != "" {
		// Only one side has the object: name it, and not each of its fields.
		if !aIsObject {
			return []string{fmt.Sprintf("%s=%s, want it set", at, FormatValue(actual))}
		}
		if !wIsObject {
			return []string{fmt.Sprintf("%s=set, want %s", at, FormatValue(want))}
		}
		at += "."
	}

	fields := maps.Clone(a)
	maps.Copy(fields, w)
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		parts = append(parts, diffValues(at+name, actualTree.member(name), wantTree.member(name))...)
	}
	return parts
}

// abbreviate shortens a long list to the first entries that the other value lacks. It returns other values unchanged.
func abbreviate(value, other any) any {
	const long, shown = 64, 5
	list, _ := value.([]any)
	if len(list) <= long {
		return value
	}

	theirs, _ := other.([]any)
	shared := map[string]bool{}
	for _, entry := range theirs {
		shared[FormatValue(entry)] = true
	}

	var own []string
	for _, entry := range list {
		if text := FormatValue(entry); !shared[text] && len(own) < shown {
			own = append(own, text)
		}
	}
	return fmt.Sprintf("[%s] (%d entries)", strings.Join(append(own, "…"), " "), len(list))
}

// FormatValue formats a part of a JSONTree for a drift message.
func FormatValue(v any) string {
	switch v := v.(type) {
	case nil:
		return "none"
	case string:
		return v
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = FormatValue(v[i])
		}
		return "[" + strings.Join(parts, " ") + "]"
	default:
		return fmt.Sprint(v)
	}
}
