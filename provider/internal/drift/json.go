package drift

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func jsonFields(v any) map[string]json.RawMessage { return throughJSON[map[string]json.RawMessage](v) }

// JSONTree returns a spec as decoded JSON, without its secrets.
func JSONTree(v any) any { return throughJSON[any](v) }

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
