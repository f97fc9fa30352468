package provider

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// describeDrift returns the drift of an object on one director as one line, "weight=9, want 1", or "".
func describeDrift[Spec any](actual, want Spec, kernel []spec.Drift) string {
	parts := diffSpecs(actual, want)
	for _, d := range kernel {
		parts = append(parts, fmt.Sprintf("%s=%s, want %s", d.Field, d.Actual, d.Want))
	}
	return strings.Join(parts, "; ")
}

// diffSpecs lists the fields in which two specs differ, sorted by name.
func diffSpecs[Spec any](actual, want Spec) []string {
	return diffValues("", jsonTree(actual), jsonTree(want))
}

func diffValues(at string, actual, want any) []string {
	a, aIsObject := actual.(map[string]any)
	w, wIsObject := want.(map[string]any)
	if !aIsObject && !wIsObject {
		if reflect.DeepEqual(actual, want) {
			return nil
		}
		return []string{fmt.Sprintf("%s=%s, want %s", at, formatValue(actual), formatValue(want))}
	}
	if at != "" {
		// Only one side has the object: name it, and not each of its fields.
		if !aIsObject {
			return []string{fmt.Sprintf("%s=%s, want it set", at, formatValue(actual))}
		}
		if !wIsObject {
			return []string{fmt.Sprintf("%s=set, want %s", at, formatValue(want))}
		}
		at += "."
	}
	fields := maps.Clone(a)
	maps.Copy(fields, w)
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		parts = append(parts, diffValues(at+name, a[name], w[name])...)
	}
	return parts
}

func formatValue(v any) string {
	switch v := v.(type) {
	case nil:
		return "none"
	case string:
		return v
	case []any:
		parts := make([]string, len(v))
		for i := range v {
			parts[i] = formatValue(v[i])
		}
		return "[" + strings.Join(parts, " ") + "]"
	default:
		return fmt.Sprint(v)
	}
}

// mergeAgreed returns want with each field that all directors agree on. A field on which they differ keeps its value,
// and shows as drift of the directors that differ from it.
func mergeAgreed[Spec any](want Spec, actual map[string]Spec) Spec {
	merged := jsonFields(want)
	names := slices.Sorted(maps.Keys(actual))
	if len(names) == 0 {
		return want
	}
	first := jsonFields(actual[names[0]])
	all := maps.Clone(merged)
	maps.Copy(all, first)
	for field := range all {
		same := true
		for _, name := range names[1:] {
			same = same && bytes.Equal(jsonFields(actual[name])[field], first[field])
		}
		value, set := first[field]
		switch {
		case same && set:
			merged[field] = value
		case same:
			delete(merged, field)
		}
	}
	data, err := json.Marshal(merged)
	if err == nil {
		var v Spec
		if err = spec.DecodeAnswer(bytes.NewReader(data), &v); err == nil {
			return v
		}
	}
	panic(fmt.Sprintf("provider: %T does not survive its own JSON: %v", want, err)) // it came from JSON
}

func jsonFields(v any) map[string]json.RawMessage { return throughJSON[map[string]json.RawMessage](v) }

func jsonTree(v any) any { return throughJSON[any](v) }

func throughJSON[T any](v any) T {
	data, err := spec.Encode(v)
	var out T
	if err == nil {
		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.UseNumber() // otherwise 1000000 would read as 1e+06
		err = decoder.Decode(&out)
	}
	if err != nil {
		panic(fmt.Sprintf("provider: %T is not JSON: %v", v, err)) // a spec holds nothing that cannot be encoded
	}
	return out
}
