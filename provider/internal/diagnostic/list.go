// Package diagnostic turns the errors and warnings of directors into Terraform diagnostics. It attaches each to its
// attribute and reports it once, however many directors sent it.
package diagnostic

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// List collects diagnostics, so that the same one of several directors is reported once.
type List []entry

type entry struct {
	at        path.Path
	detail    string
	directors []string
}

// Add adds a diagnostic of a director; "" if it concerns none in particular.
func (c *List) Add(director string, at path.Path, detail string) {
	for i, known := range *c {
		if known.detail == detail && known.at.Equal(at) {
			if !slices.Contains(known.directors, director) {
				(*c)[i].directors = append(known.directors, director)
			}
			return
		}
	}
	*c = append(*c, entry{at, detail, []string{director}})
}

// AddField adds a director's message about a field. at is the field's path in the configuration.
func (c *List) AddField(director string, schemaType attr.Type, at string, e spec.FieldError) {
	c.Add(director, attribute.Path(schemaType, at), attribute.ByAttributeName(e, at))
}

// AddErrors adds the entries to diags as errors.
func (c List) AddErrors(diags *diag.Diagnostics, summary string) {
	for _, one := range c {
		diags.Append(diag.WithPath(one.shownAt(), diag.NewErrorDiagnostic(summary, one.text())))
	}
}

// AddWarnings adds the entries to diags as warnings, each followed by because.
func (c List) AddWarnings(diags *diag.Diagnostics, summary, because string) {
	for _, one := range c {
		diags.Append(diag.WithPath(one.shownAt(), diag.NewWarningDiagnostic(summary, one.text()+because)))
	}
}

// shownAt returns the top-level attribute of a path. For a nested one, Terraform would show the line of another attribute
// with the same name.
func (c entry) shownAt() path.Path {
	at := c.at
	for len(at.Steps()) > 1 {
		at = at.ParentPath()
	}
	return at
}

func (c entry) text() string {
	detail := c.detail
	if len(c.at.Steps()) > 1 {
		detail = c.at.String() + ": " + detail
	}
	named := slices.DeleteFunc(slices.Sorted(slices.Values(c.directors)), func(name string) bool { return name == "" })
	if len(named) == 0 {
		return detail
	}
	return fmt.Sprintf("On %s: %s", JoinNames(named), detail)
}

// JoinNames returns names as a list in a sentence: "d1, d2 and d3".
func JoinNames(names []string) string {
	last := len(names) - 1
	if last < 1 {
		return strings.Join(names, "")
	}
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
