// Package placement implements directors and director_status, the attributes that describe where an object is and whether it
// is in sync there.
package placement

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// Model holds the attributes that select a resource's directors and report its status on each.
type Model struct {
	Directors      types.Set `tfsdk:"directors"`
	DirectorStatus types.Map `tfsdk:"director_status"`
}

// States of an object on a director.
const (
	InSync      = "in_sync"
	Drifted     = "drifted"
	Missing     = "missing"
	Unreachable = "unreachable"
	NotApplied  = "not_applied"
	Pending     = "pending"
)

// Status is the status of an object on one director.
type Status struct{ State, Drift string }

// NeedsRepair reports whether the last refresh found the object drifted or missing. The status may be nil.
func (c *Status) NeedsRepair() bool { return c.is(Drifted) || c.is(Missing) }

// WasRead reports whether the last refresh reached the director. The status may be nil.
func (c *Status) WasRead() bool { return c.is(InSync) || c.NeedsRepair() }

func (c *Status) is(state string) bool { return c != nil && c.State == state }

// WithDrift adds to the drift of an object that the director has. It leaves any other status as it is.
func (c *Status) WithDrift(text string) *Status {
	if c.State != InSync && c.State != Drifted {
		return c
	}
	return &Status{State: Drifted, Drift: strings.TrimPrefix(c.Drift+"; "+text, "; ")}
}

const statusDescription = "Status of the object on each director, by director name. A plan expects `in_sync` everywhere. If the " +
	"object was changed or lost on one director, the plan therefore shows an in-place update of this attribute, and the apply " +
	"repairs that director."

// DirectorsAttribute returns the schema of directors.
func DirectorsAttribute() schema.Attribute {
	return schema.SetAttribute{
		ElementType: types.StringType,
		Optional:    true,
		Computed:    true, // planned as all directors when omitted, so it is never unknown
		MarkdownDescription: "Names of the directors that have this object. Defaults to all directors of the provider. " +
			"An object that references another object must use the same directors, for example `directors = " +
			"lvs_virtual_server.web.directors`.",
	}
}

// StatusAttribute returns the schema of director_status.
func StatusAttribute() schema.Attribute {
	return schema.MapNestedAttribute{
		Computed:            true,
		MarkdownDescription: statusDescription,
		NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
			"state": schema.StringAttribute{
				Computed: true,
				MarkdownDescription: "`in_sync`, `drifted`, `missing`, `unreachable` (the director did not respond to " +
					"the last refresh), `not_applied` (it did not respond during the apply) or `pending` (the apply waits for its new host).",
			},
			"drift": schema.StringAttribute{
				Computed:            true,
				MarkdownDescription: "Fields that differ from the desired state, such as `weight=9, want 1`.",
			},
		}},
	}
}

// StatusType returns the type of an element of director_status.
var StatusType = attribute.NestedType(StatusAttribute)

func (c Status) value() attr.Value {
	drift := types.StringNull()
	if c.Drift != "" {
		drift = types.StringValue(c.Drift)
	}
	return types.ObjectValueMust(StatusType().AttrTypes, map[string]attr.Value{
		"state": types.StringValue(c.State),
		"drift": drift,
	})
}

// Placement gives access to these attributes in a model that embeds them.
func (p *Model) Placement() *Model { return p }

// DirectorNames returns the names in directors; nil if it is null or unknown.
func (p *Model) DirectorNames() []string {
	var names []string
	for _, v := range p.Directors.Elements() {
		if name, ok := v.(types.String); ok && !name.IsUnknown() {
			names = append(names, name.ValueString())
		}
	}
	slices.Sort(names)
	return names
}

// TargetDirectors returns the directors that the configuration names. known is false while that depends on an unknown
// value.
func (p *Model) TargetDirectors(all []string) (targets []string, known bool, errs spec.FieldErrors) {
	if p.Directors.IsUnknown() {
		return nil, false, nil
	}
	if p.Directors.IsNull() {
		return all, true, nil
	}
	for _, v := range p.Directors.Elements() {
		if v.IsUnknown() {
			return nil, false, nil
		}
	}

	targets = p.DirectorNames()
	if len(targets) == 0 {
		errs = append(errs,
			spec.FieldError{Pointer: "/directors", Detail: "the set is empty: name a director, or omit directors to use " +
				"all of them"})
	}
	return targets, true, append(errs, UnknownDirectors("/directors", targets, all)...)
}

// UnknownDirectors reports names that no director of the provider has.
func UnknownDirectors(pointer string, names, all []string) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, name := range names {
		if !slices.Contains(all, name) {
			errs = append(errs, spec.FieldError{Pointer: pointer, Detail: fmt.Sprintf(
				"%q is not a director of the provider: use one of %s", name, strings.Join(all, ", "))})
		}
	}
	return errs
}

// SetDirectors sets directors.
func (p *Model) SetDirectors(names []string) {
	p.Directors = attribute.StringSetValue(names)
}

// SetStatuses sets director_status. A nil status is unknown until the apply.
func (p *Model) SetStatuses(statuses map[string]*Status) {
	values := map[string]attr.Value{}
	for name, c := range statuses {
		if c == nil {
			values[name] = types.ObjectUnknown(StatusType().AttrTypes)
			continue
		}
		values[name] = c.value()
	}
	p.DirectorStatus = types.MapValueMust(StatusType(), values)
}

// StatusOn returns the status of the object on a director; nil if it is null or unknown.
func (p *Model) StatusOn(director string) *Status {
	object, ok := p.DirectorStatus.Elements()[director].(types.Object)
	if !ok || object.IsNull() || object.IsUnknown() {
		return nil
	}

	state, _ := object.Attributes()["state"].(types.String)
	drift, _ := object.Attributes()["drift"].(types.String)
	return &Status{State: state.ValueString(), Drift: drift.ValueString()}
}

// StatusUnknown reports whether the plan left open if the director gets the change.
func (p *Model) StatusUnknown(director string) bool {
	if p.DirectorStatus.IsUnknown() {
		return true
	}
	v, ok := p.DirectorStatus.Elements()[director]
	return ok && v.IsUnknown()
}
