package spec

import (
	"encoding"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"reflect"
	"strconv"
	"strings"
)

// explain converts a decoder error to a message with a location and without Go terms.
func explain(err error) FieldError {
	if semantic, ok := errors.AsType[*json.SemanticError](err); ok {
		return FieldError{Pointer: string(semantic.JSONPointer), Detail: explainValue(semantic)}
	}
	if syntactic, ok := errors.AsType[*jsontext.SyntacticError](err); ok {
		return FieldError{Pointer: string(syntactic.JSONPointer), Detail: explainSyntax(syntactic)}
	}
	return FieldError{Detail: err.Error()}
}

func explainSyntax(e *jsontext.SyntacticError) string {
	switch {
	case errors.Is(e.Err, jsontext.ErrDuplicateName):
		return "the field appears twice: remove one"
	case errors.Is(e.Err, io.ErrUnexpectedEOF):
		return fmt.Sprintf("not valid JSON: the body is truncated at byte %d", e.ByteOffset)
	}
	return fmt.Sprintf("not valid JSON at byte %d: %v", e.ByteOffset, e.Err)
}

func explainValue(e *json.SemanticError) string {
	switch {
	case errors.Is(e.Err, json.ErrUnknownName):
		return "unknown field: " + fieldHint(e.GoType, e.JSONPointer.LastToken())
	case e.Err == nil, errors.Is(e.Err, strconv.ErrSyntax), e.JSONKind != '"' && readsText(e.GoType):
		return fmt.Sprintf("%s is not allowed here: use %s", kindOf(e.JSONKind), wanted(e.GoType))
	case errors.Is(e.Err, strconv.ErrRange):
		return fmt.Sprintf("this number is out of range: use %s", wanted(e.GoType))
	}

	switch e.GoType {
	case reflect.TypeFor[netip.Addr]():
		return "not an IP address: write 192.0.2.100 or 2001:db8::100"
	case reflect.TypeFor[netip.Prefix]():
		return "not an address with a prefix length: write 192.0.2.100/24"
	}

	// The remaining errors come from this package's UnmarshalText methods, which write for the user.
	return e.Err.Error()
}

// fieldHint returns a hint for an unknown field: the field that was probably intended, or all that the object has.
func fieldHint(object reflect.Type, name string) string {
	var names []string
	for _, f := range reflect.VisibleFields(object) {
		if f.Anonymous {
			continue // VisibleFields also lists the fields of an embedded struct.
		}
		field, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if strings.EqualFold(squeeze(field), squeeze(name)) {
			return fmt.Sprintf("write %s", field)
		}
		names = append(names, field)
	}
	return "the object has " + strings.Join(names, ", ")
}

// squeeze removes the characters that separate words in names.
func squeeze(name string) string { return strings.NewReplacer("_", "", "-", "").Replace(name) }

// readsText reports whether a type is read from a JSON string by a method of its own.
func readsText(t reflect.Type) bool {
	return t != nil && reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// wanted names the JSON that a type is read from.
func wanted(t reflect.Type) string {
	switch t {
	case reflect.TypeFor[Duration]():
		return `a string such as "2s"`
	case reflect.TypeFor[StatusRange]():
		return `a string such as "200-299"`
	case reflect.TypeFor[netip.Addr]():
		return `a string such as "192.0.2.100"`
	case reflect.TypeFor[netip.Prefix]():
		return `a string such as "192.0.2.100/24"`
	case nil:
		return "another type"
	}

	switch t.Kind() {
	case reflect.Int, reflect.Int64:
		return "a whole number"
	case reflect.Slice:
		return "a list"
	case reflect.Struct, reflect.Map:
		return "an object"
	case reflect.String:
		return "a string"
	case reflect.Bool:
		return "true or false"
	}
	return "another type"
}

func kindOf(k jsontext.Kind) string {
	switch k {
	case 'n':
		return "null"
	case 'f', 't':
		return "a boolean"
	case '"':
		return "a string"
	case '0':
		return "this number"
	case '{':
		return "an object"
	case '[':
		return "a list"
	}
	return "this value"
}
