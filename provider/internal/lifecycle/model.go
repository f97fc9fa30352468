package lifecycle

import (
	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// Model holds the attributes of a resource. Where a configuration is only partly known, an unknown attribute reads as a
// valid value, so that validation does not complain about it.
type Model[Spec any] interface {
	// Key identifies the object on a director: its name, or web/192.0.2.21:80.
	Key() string
	// ToSpec returns the desired spec for a director.
	ToSpec(director string) Spec
	// DirectorsToValidate returns enough directors to cover every distinct spec. "" means any director.
	DirectorsToValidate() []string
	// Validate checks the spec of a director, as far as its values are known.
	Validate(director string) spec.FieldErrors
	// ConfigPointer maps a field of a director's spec to its location in the configuration.
	ConfigPointer(director, pointer string) string
	// TargetDirectors returns the directors that the configuration names, out of all of the provider. known is false
	// while that depends on an unknown value.
	TargetDirectors(all []string) (targets []string, known bool, errs spec.FieldErrors)
	// PrepareImport sets, on an import, the attributes that FromSpecs keeps as they are, such as members.
	PrepareImport(actual map[string]Spec, all []string)
	// FromSpecs sets the attributes from the specs of the directors. Where they differ, an attribute keeps its value.
	FromSpecs(actual map[string]Spec)
	// Placement returns the attributes that select the object's directors.
	Placement() *placement.Model
	// OperationTimeouts returns how long a change of the object may take.
	OperationTimeouts() timeouts.Value
	// ConfigWarnings reports values that are valid and probably not intended.
	ConfigWarnings() spec.Warnings
	// SetName sets the attribute that the naming of the kind refers to.
	SetName(name string)
	// Ignorable returns the attribute that ignore_changes may leave to another program, or nil.
	Ignorable() *Ignorable[Spec]
}

// Defaults implements the methods of a model that most kinds do not need. Every model embeds it.
type Defaults[Spec any] struct{}

// DirectorsToValidate returns "", because all directors get the same spec.
func (Defaults[Spec]) DirectorsToValidate() []string { return []string{""} }

// ConfigPointer returns the pointer unchanged.
func (Defaults[Spec]) ConfigPointer(_, pointer string) string { return pointer }

// PrepareImport does nothing.
func (Defaults[Spec]) PrepareImport(map[string]Spec, []string) {}

// ConfigWarnings returns none.
func (Defaults[Spec]) ConfigWarnings() spec.Warnings { return nil }

// SetName does nothing. It suits kinds that cannot be renamed.
func (Defaults[Spec]) SetName(string) {}

// Ignorable returns nil.
func (Defaults[Spec]) Ignorable() *Ignorable[Spec] { return nil }

// writeOnlyModel is a model with write-only attributes. Terraform passes their values only in the configuration: they are
// null in a plan and a state.
type writeOnlyModel[M any] interface{ CopyWriteOnly(config M) }

func copyWriteOnly[M any](m, config M) {
	if c, ok := any(m).(writeOnlyModel[M]); ok {
		c.CopyWriteOnly(config)
	}
}
