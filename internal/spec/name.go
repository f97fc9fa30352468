package spec

import (
	"fmt"
	"regexp"
	"strings"
)

// NamePattern is the pattern of object names. They are used in URLs, file names and metric labels, so they have no
// characters that would have to be escaped there.
const NamePattern = `^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$`

var nameRegexp = regexp.MustCompile(NamePattern)

// ValidateName reports what is wrong with the name of an object. Its pointer is /name.
func ValidateName(name string) FieldErrors {
	if nameRegexp.MatchString(name) {
		return nil
	}
	return FieldErrors{{Pointer: "/name", Detail: fmt.Sprintf(
		"%q is not a valid name: use 1 to 63 characters from A-Z, a-z, 0-9, '_', '.' and '-', "+
			"beginning and ending with a letter or digit", name)}}
}

func misnamed(name string) string {
	if bad := ValidateName(name); bad != nil {
		return bad[0].Detail
	}
	return ""
}

// reference validates an optional reference to an object's name.
func (e *FieldErrors) reference(pointer, name string) {
	if bad := misnamed(name); name != "" && bad != "" {
		e.add(pointer, "%s", bad)
	}
}

// Two objects of a kind cannot have names that differ only in case, because people confuse them. References are case-sensitive.

// Lookalike returns the map key that differs from name only in case, or "".
func Lookalike[V any](m map[string]V, name string) (like string) {
	for other := range m {
		// sameEnd cheaply rules out nearly all keys.
		if !sameEnd(other, name) || !differOnlyInCase(other, name) {
			continue
		}
		if like == "" || other < like {
			like = other
		}
	}
	return like
}

func differOnlyInCase(a, b string) bool { return a != b && strings.EqualFold(a, b) }

// sameEnd reports whether two names have the same length and ending, ignoring case. Names are ASCII.
func sameEnd(a, b string) bool {
	const lower = 'a' - 'A'
	n := len(a)
	if n != len(b) {
		return false
	}
	return n == 0 || a[n-1]|lower == b[n-1]|lower
}

// taken reports a new name that differs from an existing one only in case.
func taken[V any](errs *FieldErrors, what string, m map[string]V, name string) {
	if _, exists := m[name]; exists {
		return
	}
	if other := Lookalike(m, name); other != "" {
		errs.add("/name", "%s %q exists and differs only in case: use another name", what, other)
	}
}

// refer reports a reference to an object that does not exist. One that is written in another case than the name never
// resolves.
func refer[V any](fit *Fit, at, what string, m map[string]V, name string) {
	if _, exists := m[name]; exists {
		return
	}
	if other := Lookalike(m, name); other != "" {
		fit.Conflicts.add(at, "%s %q does not exist on this director: write %q, as it is named there", what, name, other)
		return
	}
	fit.Unresolved.add(at, "%s %q does not exist on this director: create it first", what, name)
}
