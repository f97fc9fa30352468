package probe

import (
	"bytes"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
)

// checkJSON reports a missing or wrong value. Expected values are by JSON pointer (RFC 6901). Strings are compared without
// quotes, other values as written in the response.
func checkJSON(expected map[string]string, response []byte) error {
	if len(expected) == 0 {
		return nil
	}

	found, err := jsonValues(expected, response)
	if err != nil {
		return err
	}

	for _, at := range slices.Sorted(maps.Keys(expected)) {
		switch got, ok := found[at]; {
		case !ok:
			return fmt.Errorf("the response has nothing at %q, want %q", oneLine(at), oneLine(expected[at]))
		case got != expected[at]:
			return fmt.Errorf("the response has %q at %q, want %q", oneLine(got), oneLine(at), oneLine(expected[at]))
		}
	}
	return nil
}

// jsonValues returns the response's values at the expected pointers.
func jsonValues(expected map[string]string, response []byte) (map[string]string, error) {
	found := map[string]string{}
	decoder := jsontext.NewDecoder(bytes.NewReader(response), jsontext.AllowDuplicateNames(true))
	for {
		token, err := decoder.ReadToken()
		switch {
		case errors.Is(err, io.EOF):
			return found, nil
		case err != nil:
			return nil, fmt.Errorf("the response is not JSON: %s", oneLine(strings.TrimPrefix(err.Error(), "jsontext: ")))
		}

		if isName(decoder) {
			continue
		}
		at := string(decoder.StackPointer())
		if _, ok := expected[at]; !ok {
			continue
		}

		switch token.Kind() {
		case '{':
			found[at] = "an object"
		case '[':
			found[at] = "a list"
		case '}', ']':
		default:
			found[at] = token.String()
		}
	}
}

// isName reports whether the last token was the name of a member.
func isName(decoder *jsontext.Decoder) bool {
	kind, length := decoder.StackIndex(decoder.StackDepth())
	return kind == '{' && length%2 == 1
}
