package attribute

import (
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/listvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"
)

// Command holds the attributes command and commands of a check script or a hook. A director runs its entry in ByDirector, or
// else Shared. A null entry counts as omitted. Each director stores only the command that it runs.
type Command struct {
	Shared     types.List
	ByDirector types.Map
}

var commandType = types.ListType{ElemType: types.StringType}

// CommandsSchema returns the schema of commands.
func CommandsSchema() schema.Attribute {
	return schema.MapAttribute{
		ElementType: commandType,
		Optional:    true,
		Validators:  []validator.Map{mapvalidator.ValueListsAre(listvalidator.SizeAtLeast(1))},
		MarkdownDescription: "Commands of individual directors, by director name, such as a program that receives the " +
			"host's own address. An entry replaces `command` on that director, and follows the same rules. Without " +
			"`command`, each of the resource's directors needs an entry.",
	}
}

// NoCommands returns the value of commands when it is omitted.
func NoCommands() types.Map { return types.MapNull(commandType) }

// ImportCommands returns the value of commands for an import. If the commands differ, every director gets an entry, so that a
// director that is added later inherits no other host's arguments.
func ImportCommands(actual map[string][]string) types.Map {
	if _, agree := agreedCommand(actual); agree {
		return NoCommands()
	}

	entries := map[string]attr.Value{}
	for director, command := range actual {
		if len(command) == 0 {
			return NoCommands() // the directors differ in more than the command, which is drift
		}
		entries[director] = StringListValue(command, types.List{})
	}
	return types.MapValueMust(commandType, entries)
}

// agreedCommand returns the command of the directors, if there is exactly one.
func agreedCommand(byDirector map[string][]string) (command []string, agree bool) {
	distinct := slices.CompactFunc(slices.Collect(maps.Values(byDirector)), slices.Equal)
	if len(distinct) != 1 {
		return nil, false
	}
	return distinct[0], true
}

// entry returns a director's element of commands, which is unknown while commands is.
func (c Command) entry(director string) types.List {
	if c.ByDirector.IsUnknown() {
		return types.ListUnknown(types.StringType)
	}
	return as[types.List](c.ByDirector.Elements()[director])
}

// HasEntry reports whether a director has its own command, or may have one once commands is known.
func (c Command) HasEntry(director string) bool { return !c.entry(director).IsNull() }

// Directors returns the sorted names of the directors that have an entry.
func (c Command) Directors() []string {
	names := slices.Sorted(maps.Keys(c.ByDirector.Elements()))
	return slices.DeleteFunc(names, func(director string) bool { return !c.HasEntry(director) })
}

// On returns the command of a director; nil if there is none, or if it is unknown.
func (c Command) On(director string) []string {
	if c.HasEntry(director) {
		return StringList(c.entry(director))
	}
	return StringList(c.Shared)
}

// IsMissingOn reports whether other directors have a command, and this one has none.
func (c Command) IsMissingOn(director string) bool {
	hasShared := c.Shared.IsUnknown() || len(c.Shared.Elements()) > 0
	return len(c.Directors()) > 0 && !c.HasEntry(director) && !hasShared
}

// IsCheckedAtPlan reports whether validation must accept that a director has no command: its entry is still unknown, or only
// the plan can tell whether the director gets the object.
func (c Command) IsCheckedAtPlan(director string) bool {
	return c.entry(director).IsUnknown() || c.IsMissingOn(director)
}

// Refresh returns the attributes for the commands that the directors have. An entry follows its director. Shared follows the
// other directors if they agree, and otherwise keeps its value, so that the difference shows as drift.
func (c Command) Refresh(actual map[string][]string) Command {
	entries := c.ByDirector.Elements()
	withoutEntry := map[string][]string{}
	for director, command := range actual {
		if c.HasEntry(director) {
			entries[director] = StringListValue(command, c.entry(director))
		} else {
			withoutEntry[director] = command
		}
	}

	shared, agree := agreedCommand(withoutEntry)
	if !agree {
		shared = StringList(c.Shared)
	}

	refreshed := Command{Shared: StringListValue(shared, c.Shared), ByDirector: NoCommands()}
	if !c.ByDirector.IsNull() {
		refreshed.ByDirector = types.MapValueMust(commandType, entries)
	}
	return refreshed
}

// Commands has the commands of one resource, by the JSON pointer of their parent: "" or /notify/NAME.
type Commands map[string]Command

// DirectorsToValidate returns the directors that have an entry, after "", which represents all others.
func (all Commands) DirectorsToValidate() []string {
	names := []string{""}
	for _, c := range all {
		names = append(names, c.Directors()...)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// ConfigPointer maps a pointer into a director's command to its entry, if it has one. Other pointers stay as they are.
func (all Commands) ConfigPointer(director, pointer string) string {
	for parent, c := range all {
		command := parent + "/command"
		if strings.HasPrefix(pointer+"/", command+"/") && c.HasEntry(director) {
			return parent + "/commands/" + director + strings.TrimPrefix(pointer, command)
		}
	}
	return pointer
}
