package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
)

// SecretHeaders are HTTP headers that together are one Secret. Their names are secret too, because the Terraform state has no
// part of a write-only map. The text is the canonical JSON of the headers, or empty if there are none.
type SecretHeaders Secret

// NewSecretHeaders returns the headers with these names and values.
func NewSecretHeaders(headers map[string]string) SecretHeaders {
	if len(headers) == 0 {
		return ""
	}
	data, _ := json.Marshal(headers, json.Deterministic(true), jsontext.AllowInvalidUTF8(true)) // nothing else can fail
	return SecretHeaders(data)
}

// Values returns the values by name.
func (h SecretHeaders) Values() (headers map[string]string) {
	if h != "" {
		_ = json.Unmarshal([]byte(h), &headers) // the random text of ReplaceSecrets has no headers
	}
	return headers
}

// MarshalJSON returns no headers, so that responses omit them.
func (SecretHeaders) MarshalJSON() ([]byte, error) { return []byte("{}"), nil }

// UnmarshalJSONFrom reads an object.
func (h *SecretHeaders) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	var headers map[string]string
	err := json.UnmarshalDecode(dec, &headers)
	*h = NewSecretHeaders(headers)
	return err
}

// Format prints "(secret)".
func (h SecretHeaders) Format(f fmt.State, verb rune) { Secret(h).Format(f, verb) }
