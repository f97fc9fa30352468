package spelling

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	hcljson "github.com/hashicorp/hcl/v2/json"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
)

// Files locates a configuration.
type Files struct {
	// Dir has the root module. Terraform starts a provider there, also with -chdir.
	Dir string
	// DataDir is the value of TF_DATA_DIR, if it is set.
	DataDir string
	// Program decides whether .tofu files count.
	Program invocation.Program
}

// load returns the root module, and all readable modules that it calls directly or indirectly.
func (f Files) load() []*module {
	root, ok := f.read(".")
	if !ok {
		return nil
	}

	installed := f.installedModules()
	modules := []*module{newModule(root)}
	for i := 0; i < len(modules); i++ {
		caller := modules[i]
		for _, b := range caller.blocks {
			if b.kind != "module" {
				continue
			}
			dir, isInstalled := installed[strings.Join(caller.pathTo(b), ".")]
			if !isInstalled {
				continue
			}
			if files, ok := f.read(dir); ok {
				modules = append(modules, caller.addChild(b, files))
			}
		}
	}
	return modules
}

// installedModules returns the directory of each module call, local or downloaded, from the manifest that init writes.
func (f Files) installedModules() map[string]string {
	var manifest struct{ Modules []struct{ Key, Dir string } }
	text, err := os.ReadFile(f.resolve(filepath.Join(cmp.Or(f.DataDir, ".terraform"), "modules", "modules.json")))
	if err != nil || json.Unmarshal(text, &manifest) != nil {
		return nil
	}

	dirs := map[string]string{}
	for _, m := range manifest.Modules {
		dirs[m.Key] = filepath.FromSlash(m.Dir)
	}
	return dirs
}

func (f Files) resolve(path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(f.Dir, path)
}

// read parses the files of a module, with the override files last. It fails unless it can parse all of them, because any
// file can override an argument or read a name.
func (f Files) read(dir string) (_ []*file, ok bool) {
	names, ok := f.list(dir)
	if !ok {
		return nil, false
	}

	var primary, overrides []*file
	for _, name := range names {
		path := filepath.Join(dir, name)
		text, err := os.ReadFile(f.resolve(path))
		if err != nil {
			return nil, false
		}
		parsed, ok := parse(path, text)
		if !ok {
			return nil, false
		}

		stem, _ := splitExtension(name)
		if parsed.overrides = stem == "override" || strings.HasSuffix(stem, "_override"); parsed.overrides {
			overrides = append(overrides, parsed)
		} else {
			primary = append(primary, parsed)
		}
	}
	return append(primary, overrides...), true
}

// list returns the files that the program loads from a directory, in lexical order.
func (f Files) list(dir string) (_ []string, ok bool) {
	entries, err := os.ReadDir(f.resolve(dir))
	if err != nil {
		return nil, false
	}

	var common, tofu []string
	for _, entry := range entries {
		switch _, extension := splitExtension(entry.Name()); {
		case entry.IsDir() || strings.HasPrefix(entry.Name(), "."):
		case strings.HasPrefix(extension, ".tf"):
			common = append(common, entry.Name())
		case strings.HasPrefix(extension, ".tofu"):
			tofu = append(tofu, entry.Name())
		}
	}
	if tofu == nil || f.Program == invocation.Terraform {
		return common, true
	}
	if f.Program != invocation.OpenTofu {
		return nil, false
	}

	// main.tofu replaces main.tf, and main.tofu.json replaces main.tf.json.
	common = slices.DeleteFunc(common, func(name string) bool {
		stem, extension := splitExtension(name)
		return slices.Contains(tofu, stem+strings.Replace(extension, ".tf", ".tofu", 1))
	})
	return slices.Sorted(slices.Values(append(common, tofu...))), true
}

// splitExtension returns an empty extension unless the name is that of a configuration file.
func splitExtension(name string) (stem, extension string) {
	for _, extension := range []string{".tf", ".tf.json", ".tofu", ".tofu.json"} {
		if stem, found := strings.CutSuffix(name, extension); found {
			return stem, extension
		}
	}
	return name, ""
}

// file is a parsed configuration file.
type file struct {
	overrides bool
	blocks    []*block
	// sources has the source address of each provider in required_providers, by its local name. A source that is
	// not constant is computedSource.
	sources map[string]string
}

// fileSchema has the top-level blocks whose labels are known. The languages have others, and keep adding more.
var fileSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "terraform"},
	{Type: "locals"},
	{Type: "import"},
	{Type: "moved"},
	{Type: "removed"},
	{Type: "provider", LabelNames: []string{"name"}},
	{Type: "variable", LabelNames: []string{"name"}},
	{Type: "output", LabelNames: []string{"name"}},
	{Type: "module", LabelNames: []string{"name"}},
	{Type: "check", LabelNames: []string{"name"}},
	{Type: "resource", LabelNames: []string{"type", "name"}},
	{Type: "data", LabelNames: []string{"type", "name"}},
	{Type: "ephemeral", LabelNames: []string{"type", "name"}},
	{Type: "action", LabelNames: []string{"type", "name"}},
}}

func parse(path string, text []byte) (_ *file, ok bool) {
	var parsed *hcl.File
	var diags hcl.Diagnostics
	if strings.HasSuffix(path, ".json") {
		parsed, diags = hcljson.Parse(text, path)
	} else {
		parsed, diags = hclsyntax.ParseConfig(text, path, hcl.InitialPos)
	}
	if diags.HasErrors() {
		return nil, false
	}
	content, rest, diags := parsed.Body.PartialContent(fileSchema)
	if diags.HasErrors() {
		return nil, false
	}

	f := &file{blocks: []*block{otherBlocks(rest)}, sources: map[string]string{}}
	for _, written := range content.Blocks {
		b, ok := newBlock(written.Type, written.Labels, written.Body)
		if !ok {
			return nil, false
		}
		f.blocks = append(f.blocks, b)
		if b.kind == "terraform" {
			addSources(f.sources, written.Body)
		}
	}
	return f, true
}

// otherBlocks combines the blocks that fileSchema lacks. Their meaning is unknown, so they read whatever they refer to.
func otherBlocks(rest hcl.Body) *block {
	other := &block{}
	if native, isNative := rest.(*hclsyntax.Body); isNative {
		other.addNested(slices.DeleteFunc(slices.Clone(native.Blocks), func(b *hclsyntax.Block) bool {
			return slices.ContainsFunc(fileSchema.Blocks, func(known hcl.BlockHeaderSchema) bool { return known.Type == b.Type })
		}))
		return other
	}

	attributes, _ := rest.JustAttributes()
	for _, a := range attributes {
		other.nested = append(other.nested, a.Expr)
	}
	return other
}
