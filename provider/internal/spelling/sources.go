package spelling

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/terraform-plugin-go/tftypes"
)

// publishedSource is this provider's source address, without a registry's host.
const publishedSource = "lvs-director/lvs"

// computedSource replaces a source address that refers to variables or local values, as Terraform 1.17 allows.
const computedSource = "(computed)"

// ownSource returns the source address under which a configuration uses this provider. A private registry has it in another
// namespace. If several providers have its name, only the published one is certain to be this one.
func ownSource(modules []*module) string {
	own := ""
	for _, m := range modules {
		for _, source := range m.sources {
			if !strings.HasSuffix(source, "/lvs") {
				continue
			}
			if own != "" && own != source {
				return publishedSource
			}
			own = source
		}
	}
	return cmp.Or(own, publishedSource)
}

// isOurs reports whether a block belongs to this provider, which has a schema for blocks of its type.
func (s *search) isOurs(m *module, b *block, attributes map[string]tftypes.Type) bool {
	name := b.providerName()
	if source := cmp.Or(m.sources[name], "hashicorp/"+name); source != computedSource {
		return source == s.source
	}

	// The command line can set a computed source, so the block itself must identify its provider.
	if hasOtherName := slices.Contains(slices.Collect(maps.Values(m.sources)), s.source); hasOtherName {
		return false
	}
	if b.kind == "resource" {
		return true
	}
	for argument := range b.arguments {
		isMetaArgument := argument == "alias" || argument == "version"
		if attributes[argument] == nil && !isMetaArgument {
			return false
		}
	}
	return true
}

// addSources adds the required_providers of a terraform block.
func addSources(sources map[string]string, terraform hcl.Body) {
	content, _, _ := terraform.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "required_providers"}}})
	for _, required := range content.Blocks {
		providers, _ := required.Body.JustAttributes()
		for name, provider := range providers {
			settings, _ := hcl.ExprMap(provider.Expr)
			for _, setting := range settings {
				if key, _ := constantString(setting.Key); key == "source" {
					sources[name] = sourceIn(setting.Value)
				}
			}
		}
	}
}

// sourceIn returns the namespace and type in a source address, or computedSource.
func sourceIn(expression hcl.Expression) string {
	source, isConstant := constantString(expression)
	if !isConstant {
		return computedSource
	}
	parts := strings.Split(strings.ToLower(source), "/")
	return strings.Join(parts[max(len(parts)-2, 0):], "/")
}
