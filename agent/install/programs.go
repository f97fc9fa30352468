package install

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
)

// IsInstalled reports whether Dir has a configuration file.
func (d Director) IsInstalled() bool {
	_, err := os.Stat(filepath.Join(d.Dir, ConfigFile))
	return err == nil
}

// AddPrograms appends the parts of Programs that an installed director lacks. It never changes a grant, because the
// administrator may have restricted it: skipped has the parts that the file has in another form.
func (d Director) AddPrograms() (added, skipped string, err error) {
	path, err := filepath.EvalSymlinks(filepath.Join(d.Dir, ConfigFile))
	if err != nil {
		return "", "", err
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", "", err
	}
	existing, err := sectionsOf(path, text)
	if err != nil {
		return "", "", err
	}
	wanted, err := sectionsOf("programs.hcl", []byte(d.Programs))
	if err != nil {
		return "", "", err
	}

	for _, want := range wanted {
		switch i := slices.IndexFunc(existing, func(s section) bool { return s.name == want.name }); {
		case i < 0:
			added += "\n" + want.text + "\n"
		case !slices.Equal(strings.Fields(existing[i].text), strings.Fields(want.text)):
			skipped += "\n" + want.text + "\n"
		}
	}
	if added == "" {
		return "", skipped, nil
	}
	return added, skipped, newfile.Replace(path, append(text, added...))
}

// section is a top-level setting, or a program block, which is named by its path.
type section struct{ name, text string }

func sectionsOf(path string, text []byte) (all []section, err error) {
	parsed, diagnostics := hclsyntax.ParseConfig(text, path, hcl.InitialPos)
	if diagnostics.HasErrors() {
		return nil, fmt.Errorf("no program was added: correct %w", diagnostics)
	}

	body := parsed.Body.(*hclsyntax.Body)
	for name, setting := range body.Attributes {
		all = append(all, section{name, string(setting.Range().SliceBytes(text))})
	}
	for _, block := range body.Blocks {
		if block.Type == "program" && len(block.Labels) == 1 {
			all = append(all, section{filepath.Clean(block.Labels[0]), string(block.Range().SliceBytes(text))})
		}
	}
	return all, nil
}
