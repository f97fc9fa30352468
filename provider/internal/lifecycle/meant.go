package lifecycle

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// MeantModel holds the meant attribute: the codes of the warnings that a configuration suppresses.
type MeantModel struct {
	Meant types.Set `tfsdk:"meant"`
}

func (m *MeantModel) suppresses(code spec.WarningCode) bool {
	return slices.Contains(attribute.StringSet(m.Meant), string(code))
}

// suppressor is a model that embeds MeantModel.
type suppressor interface{ suppresses(spec.WarningCode) bool }

// Suppressible maps the codes that a resource accepts in meant to their descriptions.
type Suppressible map[spec.WarningCode]string

// Attribute returns the schema of meant.
func (s Suppressible) Attribute() schema.Attribute {
	var codes, described []string
	for _, code := range slices.Sorted(maps.Keys(s)) {
		codes = append(codes, string(code))
		described = append(described, fmt.Sprintf("`%s` (%s)", code, s[code]))
	}

	return schema.SetAttribute{
		ElementType:         types.StringType,
		Optional:            true,
		Validators:          []validator.Set{setvalidator.ValueStringsAre(stringvalidator.OneOf(codes...))},
		MarkdownDescription: "Codes of the warnings to suppress in plans: " + strings.Join(described, ", ") + ".",
	}
}

// render returns the diagnostic text of each warning that the model does not suppress.
func (k Kind[Spec, State]) render(m Model[Spec], warnings spec.Warnings) (shown spec.FieldErrors) {
	for _, w := range warnings {
		if s, ok := m.(suppressor); ok && s.suppresses(w.Code) {
			continue
		}

		text := w.Paragraph()
		if _, ok := k.Suppressible[w.Code]; ok {
			text = joinSentences(text, fmt.Sprintf("If this is intentional, set meant = [%q].", w.Code))
		}
		shown = append(shown, spec.FieldError{Pointer: w.Pointer, Detail: text})
	}
	return shown
}

// joinSentences joins texts into one paragraph, or into several if one has commands on their own lines.
func joinSentences(texts ...string) string {
	if paragraph := strings.Join(texts, " "); !strings.Contains(paragraph, "\n") {
		return paragraph
	}
	return strings.Join(texts, "\n\n")
}
