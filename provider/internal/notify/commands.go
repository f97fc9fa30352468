package notify

import (
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// placeholderProgram keeps a hook valid while its command is not known.
const placeholderProgram = "/"

// commandsField has no counterpart in spec.Hook, which belongs to one director. Spec reads it, and RefreshCommands sets it.
func commandsField() attribute.Field {
	return attribute.Field{
		Schema: attribute.CommandsSchema(),
		Read:   func(_, _ attr.Value) {},
		Value: func(prior attr.Value) attr.Value {
			if prior == nil {
				return attribute.NoCommands()
			}
			return prior
		},
	}
}

func commandOf(notify types.Map, name string) attribute.Command {
	entry := attribute.Entry(notify, name)
	return attribute.Command{
		Shared:     attribute.Get[types.List](entry, "command"),
		ByDirector: attribute.Get[types.Map](entry, "commands"),
	}
}

// withCommands returns a hook with another value of commands.
func withCommands(entry types.Object, commands types.Map) types.Object {
	values := entry.Attributes()
	values["commands"] = commands
	return types.ObjectValueMust(hook.Type().AttrTypes, values)
}

// Commands returns the commands of all hooks.
func Commands(notify types.Map) attribute.Commands {
	all := attribute.Commands{}
	for name := range notify.Elements() {
		all["/notify/"+name] = commandOf(notify, name)
	}
	return all
}

// SpecToValidate is Spec with a placeholder for each command that only the plan can check.
func SpecToValidate(value, config types.Map, director string) map[string]spec.Hook {
	hooks := Spec(value, config, director)
	for name, v := range hooks {
		if v.Webhook == nil && commandOf(value, name).IsCheckedAtPlan(director) {
			v.Command = []string{placeholderProgram}
			hooks[name] = v
		}
	}
	return hooks
}

// HooksOf returns the field of a spec that has its hooks.
type HooksOf[Spec any] func(*Spec) *map[string]spec.Hook

// commands returns the command of one hook on each director that has the hook.
func (hooksOf HooksOf[Spec]) commands(actual map[string]Spec, name string) map[string][]string {
	all := map[string][]string{}
	for director, v := range actual {
		if one, exists := (*hooksOf(&v))[name]; exists {
			all[director] = one.Command
		}
	}
	return all
}

// PrepareImport returns the attribute with the hooks whose commands differ by director. A refresh adds the others.
func PrepareImport[Spec any](actual map[string]Spec, hooksOf HooksOf[Spec]) types.Map {
	entries := map[string]attr.Value{}
	for _, director := range slices.Sorted(maps.Keys(actual)) {
		for name, v := range *hooksOf(new(actual[director])) {
			commands := attribute.ImportCommands(hooksOf.commands(actual, name))
			if entries[name] == nil && !commands.IsNull() {
				v.Command = nil
				entries[name] = withCommands(hook.Value(&v, types.Object{}), commands)
			}
		}
	}

	if len(entries) == 0 {
		return types.MapNull(hook.Type())
	}
	return types.MapValueMust(hook.Type(), entries)
}

// RefreshCommands sets each hook's commands from the directors. It also returns their specs with the shared command in place
// of their own, so that only unintended differences remain.
func RefreshCommands[Spec any](prior types.Map, actual map[string]Spec, hooksOf HooksOf[Spec]) (types.Map, map[string]Spec) {
	entries := prior.Elements()
	refreshed := map[string]attribute.Command{}
	for name := range entries {
		if command := commandOf(prior, name); !command.ByDirector.IsNull() {
			refreshed[name] = command.Refresh(hooksOf.commands(actual, name))
			entries[name] = withCommands(attribute.Entry(prior, name), refreshed[name].ByDirector)
		}
	}
	if len(refreshed) == 0 {
		return prior, actual
	}

	common := map[string]Spec{}
	for director, v := range actual {
		hooks := maps.Clone(*hooksOf(&v)) // the caller still compares the original
		for name, one := range hooks {
			if command := refreshed[name]; command.HasEntry(director) {
				one.Command = attribute.StringList(command.Shared)
				hooks[name] = one
			}
		}
		*hooksOf(&v) = hooks
		common[director] = v
	}
	return types.MapValueMust(hook.Type(), entries), common
}
