package released

import (
	"cmp"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

// AddedMembers returns the JSON pointers of the members that a type has and a recording lacks. The recording must have a value in
// every field of its release. It follows structs, pointers and slices.
func AddedMembers(t *testing.T, recorded []byte, of reflect.Type) []string {
	t.Helper()
	if !json.Valid(recorded) {
		t.Fatalf("the recording of %s must be JSON: %q", of, recorded)
	}
	return addedMembers("", recorded, of)
}

func addedMembers(pointer string, recorded json.RawMessage, of reflect.Type) (added []string) {
	var (
		elements []json.RawMessage
		members  map[string]json.RawMessage
	)
	switch {
	case of.Kind() == reflect.Pointer:
		return addedMembers(pointer, recorded, of.Elem())
	case of.Kind() == reflect.Slice && json.Unmarshal(recorded, &elements) == nil && len(elements) > 0:
		return addedMembers(pointer+"/0", elements[0], of.Elem())
	case of.Kind() != reflect.Struct || json.Unmarshal(recorded, &members) != nil:
		return nil // a single value, such as a time
	}

	for _, f := range reflect.VisibleFields(of) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if isInlined := f.Anonymous && name == ""; isInlined || !f.IsExported() || name == "-" {
			continue
		}

		name = cmp.Or(name, f.Name)
		if member, exists := members[name]; exists {
			added = append(added, addedMembers(pointer+"/"+name, member, f.Type)...)
		} else {
			added = append(added, pointer+"/"+name)
		}
	}
	return added
}
