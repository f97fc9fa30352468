package edit

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/providerserver"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/provider"
)

// configurable returns a pattern of the paths of each attribute that a configuration can set.
func configurable(prefix string, attributes []*tfprotov6.SchemaAttribute) (patterns []string) {
	for _, a := range attributes {
		switch path := prefix + "." + a.Name; {
		case !a.Required && !a.Optional:
		case a.NestedType == nil:
			patterns = append(patterns, path)
		case a.NestedType.Nesting == tfprotov6.SchemaObjectNestingModeSingle:
			patterns = append(patterns, configurable(path, a.NestedType.Attributes)...)
		default:
			patterns = append(patterns, configurable(path+".*", a.NestedType.Attributes)...)
		}
	}
	return patterns
}

// overlap reports whether one of a pattern and a path starts with the other, and whether the path covers the pattern.
func overlap(pattern, path string) (related, covers bool) {
	for want := range strings.SplitSeq(pattern, ".") {
		if path == "" {
			return true, false
		}
		got := firstSegment(path)
		if want != "*" && want != got {
			return false, false
		}
		path = strings.TrimPrefix(path[len(got):], ".")
	}
	return true, true
}

func TestEveryAttributeHasAGenerator(t *testing.T) {
	schema, err := providerserver.NewProtocol6(provider.New("test")())().GetProviderSchema(t.Context(), &tfprotov6.GetProviderSchemaRequest{})
	if err != nil {
		t.Fatal(err)
	}
	var patterns []string
	for name, resource := range schema.ResourceSchemas {
		patterns = append(patterns, configurable(strings.TrimPrefix(name, "lvs_")+".*", resource.Block.Attributes)...)
		if len(resource.Block.BlockTypes) > 0 {
			t.Errorf("%s has blocks, which the generator cannot write", name)
		}
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(catalog, func(e edit) bool { _, covers := overlap(pattern, e.path); return covers && e.class == Right }) {
			t.Errorf("lvs_%s has no generator: add a right value, and plausible mistakes, to a catalog file", pattern)
		}
	}
	// Terraform ignores unknown nested attributes, so a misspelled edit would pass without testing anything.
	for _, e := range catalog {
		if !slices.ContainsFunc(patterns, func(pattern string) bool { related, _ := overlap(pattern, e.path); return related }) {
			t.Errorf("%s sets %s, which is not in the schema", e.name, e.path)
		}
	}
	t.Logf("%d edits of %d attributes", len(catalog), len(patterns))
}

func TestEveryEditIsUniqueAndApplies(t *testing.T) {
	applies := map[string]bool{}
	for _, s := range Matching(regexp.MustCompile(""), []Topology{Anycast, MasterMaster, Single, Proxy, Database}) {
		for _, step := range s.Steps {
			applies[step.Edits[0]] = true
		}
	}
	for _, s := range Matching(regexp.MustCompile("-instance|-service"), []Topology{Pair}) {
		for _, step := range s.Steps {
			applies[step.Edits[0]] = true
		}
	}
	for _, e := range catalog {
		if !applies[e.name] {
			t.Errorf("%s applies to no configuration, or is declared twice", e.name)
		}
		delete(applies, e.name)
	}
}
