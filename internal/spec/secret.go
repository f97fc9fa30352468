package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"io"
)

// Secret is text that the API accepts and never returns. It is hidden when it is printed, logged or encoded. Only
// EncodeWithSecrets writes it, for the disk and for requests to a director.
type Secret string

// MarshalText returns no text, so that responses omit the secret.
func (Secret) MarshalText() ([]byte, error) { return nil, nil }

// Format prints "(secret)".
func (s Secret) Format(f fmt.State, _ rune) {
	if s != "" {
		_, _ = io.WriteString(f, "(secret)") // Format cannot return an error
	}
}

// EncodeWithSecrets is Encode, secrets included.
func EncodeWithSecrets(v any) ([]byte, error) {
	return json.Marshal(v, json.Deterministic(true), withSecrets)
}

var withSecrets = json.WithMarshalers(json.JoinMarshalers(
	json.MarshalToFunc(func(e *jsontext.Encoder, s Secret) error { return e.WriteToken(jsontext.String(string(s))) }),
	json.MarshalToFunc(func(e *jsontext.Encoder, h SecretHeaders) error { return json.MarshalEncode(e, h.Values()) }),
))

// Equal reports whether two specs are equal, including their secrets.
func Equal(a, b any) bool {
	left, err := EncodeWithSecrets(a)
	if err != nil {
		return false
	}
	right, err := EncodeWithSecrets(b)
	return err == nil && string(left) == string(right)
}
