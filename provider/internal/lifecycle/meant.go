package lifecycle

import (
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// Some warnings are about what is unusual and may be right all the same. They would come with every plan, so a
// configuration can answer each by a word in the attribute meant.

// MeantModel holds that attribute.
type MeantModel struct {
	Meant types.Set `tfsdk:"meant"`
}

// The words that answer a warning.
const (
	MeantEqualPriority   = "equal_priority"
	MeantLoneSyncGroup   = "lone_sync_group"
	MeantOtherRouters    = "other_routers"
	MeantAddressAbsent   = "address_elsewhere"
	MeantConnReuseMode   = "conn_reuse_mode"
	meantAttributePrefix = "Answers warnings that would come with every plan, because what they are about is meant: "
)

// MeantAttribute describes the words that an object has, in pairs of a word and what it says.
func MeantAttribute(words ...string) schema.Attribute {
	text, all := "", []string{}
	for pair := range slices.Chunk(words, 2) {
		all = append(all, pair[0])
		text += fmt.Sprintf("`%s`, %s; ", pair[0], pair[1])
	}
	return schema.SetAttribute{
		ElementType:         types.StringType,
		Optional:            true,
		Validators:          []validator.Set{setvalidator.ValueStringsAre(stringvalidator.OneOf(all...))},
		MarkdownDescription: meantAttributePrefix + text[:len(text)-2] + ".",
	}
}

// IsMeant reports whether the configuration has answered a warning.
func (m *MeantModel) IsMeant(word string) bool {
	return slices.Contains(attribute.StringSet(m.Meant), word)
}

// ReadWarning is something that a user should know about an object although no plan can repair it.
type ReadWarning struct {
	Text string
	// Answer is the word that ends the warning, or "".
	Answer string
}

func (w ReadWarning) String() string {
	if w.Answer == "" {
		return w.Text
	}
	return w.Text + HowToAnswer(w.Answer)
}

// HowToAnswer returns the sentence that says how to silence a warning.
func HowToAnswer(word string) string {
	return fmt.Sprintf(" If that is meant, set meant = [%q].", word)
}

// unanswered returns the warnings that the configuration of an object has not answered.
func unanswered(model any, all []ReadWarning) (open []ReadWarning) {
	m, answers := model.(interface{ IsMeant(word string) bool })
	for _, w := range all {
		if !answers || w.Answer == "" || !m.IsMeant(w.Answer) {
			open = append(open, w)
		}
	}
	return open
}
