package spec

import (
	"reflect"
	"slices"
	"strings"
)

// A sensitive field is free text in which people put passwords and API keys. Unlike a Secret, it is in the Terraform state
// and in the ETag, and callers that may write get it back. No other caller gets it, and no message quotes it.

// sensitiveFields lists all sensitive fields. Of a map, only the values are sensitive.
var sensitiveFields = map[reflect.Type]map[string]sensitivePart{
	reflect.TypeFor[CheckScript](): {"Command": argumentsOnly, "Content": wholeValue},
	reflect.TypeFor[Hook]():        {"Command": argumentsOnly},
	reflect.TypeFor[HTTPRequest](): {"Path": queryOnly, "Headers": wholeValue, "Body": wholeValue},
	reflect.TypeFor[Processes]():   {"Arguments": wholeValue},
	reflect.TypeFor[TCPCheck]():    {"Send": wholeValue},
	reflect.TypeFor[UDPCheck]():    {"Send": wholeValue, "SendHex": wholeValue},
	reflect.TypeFor[Webhook]():     {"URL": wholeValue},
}

// HiddenValue is the placeholder for a sensitive value.
const HiddenValue = "(hidden)"

// sensitivePart is the part of a field that is sensitive. Its methods take a string as a list of one.
type sensitivePart int

const (
	wholeValue sensitivePart = iota + 1
	argumentsOnly
	queryOnly
)

// split returns a value with a placeholder for its sensitive part, and that part.
func (p sensitivePart) split(value []string) (shown, hidden []string) {
	switch p {
	case argumentsOnly:
		if len(value) > 1 {
			return []string{value[0], HiddenValue}, value[1:]
		}
	case queryOnly:
		if resource, query, _ := strings.Cut(value[0], "?"); query != "" {
			return []string{resource + "?" + HiddenValue}, []string{query}
		}
	case wholeValue:
		return []string{HiddenValue}, value
	}
	return value, nil
}

// hasPlaceholder also recognizes a placeholder to which a client has added an argument or a parameter.
func (p sensitivePart) hasPlaceholder(value []string) bool {
	_, hidden := p.split(value)
	if p == queryOnly && hidden != nil {
		hidden = strings.Split(hidden[0], "&")
	}
	return slices.Contains(hidden, HiddenValue)
}

// Hide returns v with a placeholder for each sensitive value. v is a spec or anything that contains specs, and is not modified.
func Hide[T any](v T) T {
	return rewriteSensitive(v, func(_ string, part sensitivePart, value []string) []string {
		shown, _ := part.split(value)
		return shown
	})
}

// SensitiveValues returns the texts that Hide removes.
func SensitiveValues[T any](v T) (all []string) {
	visitSensitive(v, func(_ string, part sensitivePart, value []string) {
		_, hidden := part.split(value)
		all = append(all, hidden...)
	})
	return all
}

// HiddenFields returns the sorted JSON pointers of the fields that have a placeholder.
func HiddenFields[T any](v T) (pointers []string) {
	visitSensitive(v, func(at string, part sensitivePart, value []string) {
		if part.hasPlaceholder(value) {
			pointers = append(pointers, at)
		}
	})
	slices.Sort(pointers)
	return pointers
}

// RejectPlaceholders reports the placeholders in a spec that is about to be written.
func RejectPlaceholders[Spec any](v Spec) (errs FieldErrors) {
	for _, at := range HiddenFields(v) {
		errs.add(at, "%s is the placeholder that read-only and limited credentials get: "+
			"set the real value, or read the object with the scope write", HiddenValue)
	}
	return errs
}

// FillHidden replaces each placeholder in v with the value that known has in its place, if any. The result is a guess.
func FillHidden[Spec any](v, known Spec) Spec {
	values := map[string][]string{}
	visitSensitive(known, func(at string, _ sensitivePart, value []string) { values[at] = value })

	return rewriteSensitive(v, func(at string, part sensitivePart, value []string) []string {
		if guess, exists := values[at]; exists {
			if shown, _ := part.split(guess); slices.Equal(shown, value) {
				return guess
			}
		}
		return value
	})
}

// Reveal returns FillHidden if the director's ETag confirms that guess. Otherwise v keeps its placeholders, which means that
// it differs from known in at least one of them.
func Reveal[Spec any](v, known Spec, etag string) Spec {
	if HiddenFields(v) == nil {
		return v
	}
	if guess := FillHidden(v, known); ETag(guess) == etag {
		return guess
	}
	return v
}
