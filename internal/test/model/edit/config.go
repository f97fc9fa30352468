// Package edit generates the input of the model-based test: Terraform configurations, right and mistaken edits of every
// attribute, and seeded sequences of edits and events. It does no I/O and imports nothing of the product, so what it
// expects is independent of the code under test. model.Site describes the network that the values refer to.
package edit

import (
	"maps"
	"slices"
	"strings"
)

// Config is a Terraform configuration.
type Config struct {
	layout Layout
	// values maps paths to HCL expressions. A path is "local.NAME" or "TYPE.LABEL.ATTRIBUTE…", where TYPE lacks the prefix
	// "lvs_". A numeric segment is a list index, and a segment in parentheses is a computed map key.
	values map[string]string
}

func (c Config) clone() Config { return Config{c.layout, maps.Clone(c.values)} }

// Equal reports whether two configurations of one layout are the same.
func (c Config) Equal(other Config) bool { return maps.Equal(c.values, other.values) }

// assign performs assignments such as `port=80; tls=`. Paths are relative to prefix unless they start with a slash.
func (c Config) assign(prefix, assignments string) {
	for assignment := range strings.SplitSeq(assignments, ";") {
		path, value, _ := strings.Cut(strings.TrimSpace(assignment), "=")
		if absolute, ok := strings.CutPrefix(path, "/"); ok {
			c.set(absolute, value)
		} else if path != "" {
			c.set(prefix+"."+path, value)
		}
	}
}

// set replaces everything at or below path. An empty value deletes it. The label "*" selects all resources of a type.
func (c Config) set(path, value string) {
	if kind, attribute, all := strings.Cut(path, ".*."); all {
		for _, label := range c.children(kind) {
			c.set(kind+"."+label+"."+attribute, value)
		}
		return
	}
	maps.DeleteFunc(c.values, func(p, _ string) bool { return within(p, path) || value != "" && within(path, p) })
	if value != "" {
		c.values[path] = value
	}
}

// move renames everything below a path.
func (c Config) move(from, to string) {
	for path, value := range maps.Clone(c.values) {
		if within(path, from) {
			delete(c.values, path)
			c.values[to+path[len(from):]] = value
		}
	}
}

// get returns the value at path without quotes, following references. It returns "" if there is none.
func (c Config) get(path string) string {
	value := c.values[path]
	if strings.HasPrefix(value, "local.") || strings.HasPrefix(value, "lvs_") {
		return c.get(strings.ReplaceAll(strings.TrimPrefix(value, "lvs_"), "[0]", ".0"))
	}
	return strings.Trim(value, `"`)
}

// has reports whether anything is set at or below path.
func (c Config) has(path string) bool {
	for p := range c.values {
		if within(p, path) {
			return true
		}
	}
	return false
}

// children returns the sorted segments that follow path.
func (c Config) children(path string) (names []string) {
	for p := range c.values {
		if p != path && within(p, path) {
			names = append(names, firstSegment(p[len(path)+1:]))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// resources returns the paths of all resources of a type.
func (c Config) resources(kind string) (paths []string) {
	for _, label := range c.children(kind) {
		paths = append(paths, kind+"."+label)
	}
	return paths
}

func within(path, parent string) bool {
	return strings.HasPrefix(path, parent) && (len(path) == len(parent) || path[len(parent)] == '.')
}

func firstSegment(path string) string {
	if strings.HasPrefix(path, "(") {
		return path[:strings.Index(path, ")")+1]
	}
	segment, _, _ := strings.Cut(path, ".")
	return segment
}
