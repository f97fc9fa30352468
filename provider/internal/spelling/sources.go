package spelling

import (
	"cmp"
	"strings"

	"github.com/hashicorp/hcl/v2"
)

// publishedSource is this provider's source address, without a registry's host.
const publishedSource = "lvs-director/lvs"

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

// sourceOf returns the source address of the provider with a local name.
func (m *module) sourceOf(name string) string { return cmp.Or(m.sources[name], "hashicorp/"+name) }

// addSources adds the required_providers of a terraform block, as namespace and type.
func addSources(sources map[string]string, terraform hcl.Body) {
	content, _, _ := terraform.PartialContent(&hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "required_providers"}}})
	for _, required := range content.Blocks {
		providers, _ := required.Body.JustAttributes()
		for name, provider := range providers {
			settings, _ := hcl.ExprMap(provider.Expr)
			for _, setting := range settings {
				if key, _ := constantString(setting.Key); key == "source" {
					source, _ := constantString(setting.Value)
					parts := strings.Split(strings.ToLower(source), "/")
					sources[name] = strings.Join(parts[max(len(parts)-2, 0):], "/")
				}
			}
		}
	}
}
