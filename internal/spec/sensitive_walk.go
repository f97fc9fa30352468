package spec

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// This file finds the sensitive fields in any value by their types, so that a new kind of object or response needs no code.

// rewriter returns the new value of a sensitive field that is set. at is its JSON pointer.
type rewriter func(at string, part sensitivePart, value []string) []string

// rewriteSensitive returns v with rewritten fields. It copies only what leads to a change, and shares the rest with v.
func rewriteSensitive[T any](v T, rewrite rewriter) T {
	root := reflect.ValueOf(&v).Elem()
	if changed := rewrite.walk(root, "", 0); changed.IsValid() {
		root.Set(changed)
	}
	return v
}

func visitSensitive[T any](v T, visit func(at string, part sensitivePart, value []string)) {
	rewriteSensitive(v, func(at string, part sensitivePart, value []string) []string {
		visit(at, part, value)
		return value
	})
}

// walk returns a changed copy of v, or the zero Value if nothing changes. part is 0 outside a sensitive field.
func (r rewriter) walk(v reflect.Value, at string, part sensitivePart) (changed reflect.Value) {
	isIrrelevant := part == 0 && !mayBeSensitive(v.Type())
	if isIrrelevant || v.IsZero() {
		return changed
	}

	switch v.Kind() {
	case reflect.String:
		if text := r(at, part, []string{v.String()})[0]; text != v.String() {
			changed = reflect.ValueOf(text)
		}
	case reflect.Interface:
		changed = r.walk(v.Elem(), at, part)
	case reflect.Pointer:
		if target := r.walk(v.Elem(), at, part); target.IsValid() {
			changed = copyOf(target).Addr()
		}
	case reflect.Struct:
		changed = r.walkStruct(v, at)
	case reflect.Map:
		changed = r.walkMap(v, at, part)
	case reflect.Slice:
		changed = r.walkSlice(v, at, part)
	default:
	}
	return changed
}

func (r rewriter) walkStruct(v reflect.Value, at string) (changed reflect.Value) {
	for _, f := range relevantFields(v.Type()) {
		if value := r.walk(v.Field(f.index), at+f.pointer, f.part); value.IsValid() {
			if !changed.IsValid() {
				changed = copyOf(v)
			}
			changed.Field(f.index).Set(value)
		}
	}
	return changed
}

func (r rewriter) walkMap(v reflect.Value, at string, part sensitivePart) (changed reflect.Value) {
	for key, element := range v.Seq2() {
		value := r.walk(element, pointer(at, fmt.Sprint(key)), part)
		if !value.IsValid() {
			continue
		}

		if !changed.IsValid() {
			changed = reflect.MakeMapWithSize(v.Type(), v.Len())
			for key, element := range v.Seq2() {
				changed.SetMapIndex(key, element)
			}
		}
		changed.SetMapIndex(key, value)
	}
	return changed
}

func (r rewriter) walkSlice(v reflect.Value, at string, part sensitivePart) (changed reflect.Value) {
	if words, isField := reflect.TypeAssert[[]string](v); isField && len(words) > 0 {
		if rewritten := r(at, part, words); !slices.Equal(rewritten, words) {
			changed = reflect.ValueOf(rewritten)
		}
		return changed
	}

	for i := range v.Len() {
		if value := r.walk(v.Index(i), at+"/"+strconv.Itoa(i), part); value.IsValid() {
			if !changed.IsValid() {
				changed = reflect.AppendSlice(reflect.Zero(v.Type()), v)
			}
			changed.Index(i).Set(value)
		}
	}
	return changed
}

// copyOf returns a shallow copy that can be modified.
func copyOf(v reflect.Value) reflect.Value {
	copied := reflect.New(v.Type()).Elem()
	copied.Set(v)
	return copied
}

// relevantField is a field of a struct that is sensitive, or may contain a sensitive one.
type relevantField struct {
	index int
	// pointer is empty for an embedded struct.
	pointer string
	part    sensitivePart
}

// These cache the results of relevantFields and mayBeSensitive, by type.
var relevantFieldsOf, sensitiveTypes sync.Map

func relevantFields(t reflect.Type) (all []relevantField) {
	if cached, ok := relevantFieldsOf.Load(t); ok {
		return cached.([]relevantField)
	}

	for f := range t.Fields() {
		part := sensitiveFields[t][f.Name]
		if isRelevant := part != 0 || mayBeSensitive(f.Type); !isRelevant || !f.IsExported() {
			continue
		}

		field := relevantField{index: f.Index[0], part: part}
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); name != "" {
			field.pointer = "/" + name
		}
		all = append(all, field)
	}
	relevantFieldsOf.Store(t, all)
	return all
}

func mayBeSensitive(t reflect.Type) bool {
	cached, ok := sensitiveTypes.Load(t)
	if !ok {
		cached = leadsToSensitive(t, map[reflect.Type]bool{})
		sensitiveTypes.Store(t, cached)
	}
	return cached.(bool)
}

func leadsToSensitive(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] {
		return false
	}
	seen[t] = true

	switch t.Kind() {
	case reflect.Interface:
		return true
	case reflect.Pointer, reflect.Map, reflect.Slice:
		return leadsToSensitive(t.Elem(), seen)
	case reflect.Struct:
		leads := func(f reflect.StructField) bool { return f.IsExported() && leadsToSensitive(f.Type, seen) }
		return sensitiveFields[t] != nil || slices.ContainsFunc(slices.Collect(t.Fields()), leads)
	default:
		return false
	}
}
