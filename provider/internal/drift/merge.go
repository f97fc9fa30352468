package drift

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// MergeAgreed returns want with each field that all directors agree on. A field on which they differ keeps its value,
// and shows as drift of the directors that differ from it.
func MergeAgreed[Spec any](want Spec, actual map[string]Spec) Spec {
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
