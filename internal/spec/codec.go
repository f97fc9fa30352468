package spec

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
)

// Decode strictly decodes a request into v. It rejects unknown fields, names in the wrong case, duplicate names, null,
// invalid UTF-8 and trailing data with a FieldErrors that points to the location. Omitted fields get their defaults.
func Decode(data []byte, v any) error {
	if len(bytes.TrimSpace(data)) == 0 {
		return FieldErrors{{Detail: "the body is empty: send a JSON object"}}
	}
	if err := json.Unmarshal(data, v, json.RejectUnknownMembers(true)); err != nil {
		return FieldErrors{explain(err)}
	}

	switch pointer, found := firstNull(data); {
	case found && pointer == "":
		return FieldErrors{{Detail: "the body is null: send a JSON object"}}
	case found:
		return FieldErrors{{Pointer: string(pointer), Detail: "null is not allowed: omit the field"}}
	}
	return nil
}

// firstNull finds a null in valid JSON. The decoder would take it for the zero value, which is seldom
// the default: a weight of null would take a server out.
func firstNull(data []byte) (jsontext.Pointer, bool) {
	if !bytes.Contains(data, []byte("null")) {
		return "", false
	}

	dec := jsontext.NewDecoder(bytes.NewReader(data))
	for {
		token, err := dec.ReadToken()
		switch {
		case err != nil: // the end
			return "", false
		case token.Kind() == 'n':
			return dec.StackPointer(), true
		}
	}
}

// DecodeAnswer decodes a director's response. Unlike Decode it ignores unknown fields, so that a provider understands a newer agent.
func DecodeAnswer(r io.Reader, v any) error { return json.UnmarshalRead(r, v) }

// UnknownMember returns the JSON pointer of the first member of a spec that this version does not know, or "".
func UnknownMember[Spec any](data []byte) (pointer string, err error) {
	err = json.Unmarshal(data, new(Spec), json.RejectUnknownMembers(true))
	if unknown, is := errors.AsType[*json.SemanticError](err); is && errors.Is(unknown.Err, json.ErrUnknownName) {
		return string(unknown.JSONPointer), nil
	}
	return "", err
}

// Encode returns the canonical JSON of v: fields in their order, maps sorted, no white space.
func Encode(v any) ([]byte, error) { return json.Marshal(v, json.Deterministic(true)) }

// ETag returns the strong entity tag of a spec, quotes included: a hash of its canonical JSON.
func ETag(v any) string {
	data, err := Encode(v)
	if err != nil {
		panic(fmt.Sprintf("spec: %T does not encode: %v", v, err)) // a spec holds nothing that cannot be encoded
	}

	sum := sha256.Sum256(data)
	return `"` + hex.EncodeToString(sum[:16]) + `"`
}
