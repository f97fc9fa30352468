package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
)

// Loss is a recorded value that is missing or different. Got is empty if it is missing.
type Loss struct {
	Pointer       string
	Recorded, Got string
}

// String implements fmt.Stringer.
func (l Loss) String() string {
	if l.Got == "" {
		return fmt.Sprintf("%s is lost: it was %s", l.Pointer, l.Recorded)
	}
	return fmt.Sprintf("%s was %s, and is %s", l.Pointer, l.Recorded, l.Got)
}

// WantWhole fails the test for each of the Losses. what names the document.
func WantWhole(t *testing.T, what string, recorded, got []byte) {
	t.Helper()
	for _, loss := range Losses(t, recorded, got) {
		t.Errorf("%s: %s", what, loss)
	}
}

// Losses compares two JSON documents. The objects in got may have more members, because later versions add fields.
func Losses(t *testing.T, recorded, got []byte) []Loss {
	t.Helper()
	if !json.Valid(recorded) || !json.Valid(got) {
		t.Fatalf("both must be JSON:\n%s\n%s", recorded, got)
	}
	return compare("", recorded, got)
}

func compare(pointer string, recorded, got json.RawMessage) (losses []Loss) {
	if was, is, ok := bothAs[map[string]json.RawMessage](recorded, got); ok {
		for _, name := range slices.Sorted(maps.Keys(was)) {
			losses = append(losses, compare(pointer+"/"+name, was[name], is[name])...)
		}
		return losses
	}

	if was, is, ok := bothAs[[]json.RawMessage](recorded, got); ok && len(was) == len(is) {
		for i := range was {
			losses = append(losses, compare(fmt.Sprintf("%s/%d", pointer, i), was[i], is[i])...)
		}
		return losses
	}

	// Encoders differ in the characters that they escape.
	was, is, areStrings := bothAs[string](recorded, got)
	if bytes.Equal(recorded, got) || areStrings && was == is {
		return nil
	}
	return []Loss{{Pointer: pointer, Recorded: string(recorded), Got: string(got)}}
}

// bothAs decodes two values. ok is false unless both have that type, which null never has.
func bothAs[T any](a, b json.RawMessage) (first, second T, ok bool) {
	var x, y *T
	if json.Unmarshal(a, &x) != nil || json.Unmarshal(b, &y) != nil || x == nil || y == nil {
		return first, second, false
	}
	return *x, *y, true
}
