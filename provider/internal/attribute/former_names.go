package attribute

import (
	"regexp"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// FormerName returns the description of a renamed attribute. The former name keeps working without a warning, because users
// of a third-party module could not act on one.
func FormerName(name string) string { return "Deprecated: use `" + name + "` instead." }

// AddFormerSecret adds the former names of the secret NAME_wo and of its version.
func AddFormerSecret(attributes map[string]schema.Attribute, name string) {
	secret, version := name+"_wo", name+"_wo_version"
	parent := path.MatchRelative().AtParent()
	names := []path.Expression{parent.AtName(secret), parent.AtName(version)}
	attributes[name] = schema.StringAttribute{
		Optional:            true,
		Sensitive:           true,
		WriteOnly:           true,
		Validators:          []validator.String{stringvalidator.ConflictsWith(names...)},
		MarkdownDescription: FormerName(secret),
	}
	attributes[name+"_version"] = schema.Int64Attribute{
		Optional:            true,
		Validators:          []validator.Int64{int64validator.ConflictsWith(names...)},
		MarkdownDescription: FormerName(version),
	}
}

// ReadSecretVersion returns the version of a secret that has a former name.
func ReadSecretVersion(version, former types.Int64) int { return IntOr(version, IntOr(former, 0)) }

// SecretVersionValues returns the version of a secret under the name that it has in prior, and otherwise under the current name.
func SecretVersionValues(n int, version, former types.Int64) (types.Int64, types.Int64) {
	if former.IsNull() {
		return IntValue(n, version), former
	}
	return version, IntValue(n, former)
}

// ByAttributeName rewrites a director's message about a field to use the attribute's name in the configuration.
func ByAttributeName(e spec.FieldError, at string) string {
	if at != e.Pointer+"_wo" {
		return e.Detail
	}
	field := e.Pointer[strings.LastIndex(e.Pointer, "/")+1:]
	return regexp.MustCompile(`\b`+regexp.QuoteMeta(field)+`(_version)?\b`).ReplaceAllString(e.Detail, field+"_wo${1}")
}
