package keepalived

import (
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// objectName returns keepalived's name if it is a valid object name, or else the closest valid one.
func objectName(name string) string {
	if spec.ValidateName(name) == nil {
		return name
	}

	clean := func(s string) string {
		s = strings.Map(func(r rune) rune {
			if isLetter(r) || isDigit(r) || strings.ContainsRune("_.-", r) {
				return r
			}
			return '-'
		}, s)
		return strings.Trim(s[:min(len(s), 63)], "_.-")
	}

	if same := clean(name); spec.ValidateName(same) == nil {
		return same
	}
	if lower := clean(strings.ToLower(name)); lower != "" {
		return lower
	}
	return "unnamed"
}

// isLetter reports whether r is an ASCII letter.
func isLetter(r rune) bool {
	lower := 'a' <= r && r <= 'z'
	upper := 'A' <= r && r <= 'Z'
	return lower || upper
}

func isDigit(r rune) bool { return '0' <= r && r <= '9' }

var underscores = strings.NewReplacer(".", "_", "-", "_", ":", "_")

// label returns the name of a resource in Terraform.
func label(name string) string {
	name = underscores.Replace(strings.ToLower(name))
	if name == "" || isDigit(rune(name[0])) {
		return "_" + name
	}
	return name
}

// namespace hands out unique names. The zero value is empty.
type namespace struct {
	taken set[string]
	// suffixes has the last number that was tried for each stem.
	suffixes map[string]int
}

// unique reserves the name, or else the name with the lowest free number.
func (n *namespace) unique(name string) string {
	if n.suffixes == nil {
		n.suffixes = map[string]int{}
	}
	stem := name[:min(len(name), 58)]
	for !n.taken.add(name) {
		n.suffixes[stem] = max(n.suffixes[stem], 1) + 1
		name = stem + "-" + itoa(n.suffixes[stem])
	}
	return name
}
