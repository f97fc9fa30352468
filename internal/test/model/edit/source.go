package edit

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// SourceKind is when Terraform learns a value.
type SourceKind string

// The kinds of sources.
const (
	Late    SourceKind = "late"    // during the plan, so a resource is planned after the others
	Unknown SourceKind = "unknown" // during the apply; the value turns out the same unless the step's edits change it
)

// Source is a data source from which an edited configuration takes a value. It does not change the class of the edit.
type Source struct {
	Kind SourceKind
	// Path is a resource if the kind is Late, and otherwise an attribute or a local value, as the HCL has them.
	Path string
	// Takes is how long the source needs to respond.
	Takes time.Duration
}

// String returns a word such as "~late:virtual_server.web,2s".
func (s Source) String() string { return fmt.Sprintf("~%s:%s,%s", s.Kind, s.Path, s.Takes) }

func parseSource(word string) (Source, error) {
	kind, rest, _ := strings.Cut(strings.TrimPrefix(word, "~"), ":")
	path, duration, _ := strings.Cut(rest, ",")
	takes, err := time.ParseDuration(duration)

	s := Source{SourceKind(kind), path, takes}
	if err != nil || s.Kind != Late && s.Kind != Unknown {
		return s, fmt.Errorf("%q is not a source such as ~late:virtual_server.web,2s or ~unknown:local.vip,0s", word)
	}
	return s, nil
}

// User returns Terraform's address of the resource or the local value that refers to the source.
func (s Source) User() string {
	kind, rest, _ := strings.Cut(s.Path, ".")
	if kind == "local" {
		return s.Path
	}
	return "lvs_" + kind + "." + firstSegment(rest)
}

// HasUnknown reports whether the plan of the step lacks a value.
func (s Step) HasUnknown() bool {
	return slices.ContainsFunc(s.Sources, func(source Source) bool { return source.Kind == Unknown })
}

// sourcesFit reports whether the edited configuration has the path of each source.
func (s Step) sourcesFit(t Transition) bool {
	if len(s.Sources) == 0 {
		return true
	}

	c := t.Edited.folded()
	for _, source := range s.Sources {
		if !slices.Contains(c.sourcePaths(source.Kind), source.Path) {
			return false
		}
		c.takeFrom(source)
	}
	return len(s.Edits) > 0
}

// takeFrom hides the value of an unknown source from the plan. Terraform evaluates timestamp() only in the apply.
func (c Config) takeFrom(s Source) {
	if s.Kind == Unknown {
		c.set(s.Path, fmt.Sprintf(`[null, %s][timestamp() == "" ? 0 : 1]`, c.expression(s.Path)))
	}
}

// sourcePaths returns the paths of a folded configuration that can have a source.
func (c Config) sourcePaths(kind SourceKind) []string {
	var resources []string
	for _, resourceType := range resourceTypes {
		resources = append(resources, c.resources(resourceType)...)
	}
	if kind == Late {
		return resources
	}

	paths := []string{"local.vip", "local.port"}
	for _, resource := range resources {
		// Terraform needs these for the plan. The values in for_each may be unknown.
		isMetaArgument := func(path string) bool {
			return path == resource+".for_each" || within(path, resource+".lifecycle") || within(path, resource+".depends_on")
		}
		paths = append(paths, slices.DeleteFunc(c.descendants(resource), isMetaArgument)...)
	}
	return paths
}

// descendants returns all paths below one, at every depth.
func (c Config) descendants(path string) (all []string) {
	for _, name := range c.children(path) {
		all = append(all, path+"."+name)
		all = append(all, c.descendants(path+"."+name)...)
	}
	return all
}
