package keepalived

import (
	"maps"
	"slices"
)

// ownCommands has the command of one check script or hook, by the directors whose files define it. Templates often pass each
// host's own address, so with another director's command, a host would check or manage its partner.
type ownCommands map[string][]string

// differ reports whether there is more than one distinct command.
func (own ownCommands) differ() bool {
	return len(slices.CompactFunc(slices.Collect(maps.Values(own)), slices.Equal)) > 1
}

// on returns the command of a director, or shared if it has none of its own.
func (own ownCommands) on(director string, shared []string) []string {
	if command, exists := own[director]; exists {
		return command
	}
	return shared
}

// addTo returns the fields of a script or hook, with commands if they differ. command remains only if one of the directors
// needs it, so that the plan requires a command for a director that is added later.
func (own ownCommands) addTo(fields object, directors []string) object {
	if !own.differ() {
		return fields
	}

	entries := object{}
	for _, director := range directors {
		if command, exists := own[director]; exists {
			entries.set(director, listOf(command))
		}
	}

	at := slices.IndexFunc(fields, func(f field) bool { return f.name == "command" })
	fields = slices.Insert(fields, at+1, field{"commands", entries})
	if len(entries) == len(directors) {
		fields.remove("command")
	}
	return fields
}

// checkBorrowedCommands reports the members that track a script whose command is specific to each host, and that have none.
func (c *configuration) checkBorrowedCommands() {
	for _, s := range c.scripts {
		if !s.commands.differ() {
			continue
		}

		for _, r := range c.routers {
			_, tracks := r.TrackScripts[s.name]
			for _, m := range r.members {
				if tracks && s.commands[m.director] == nil {
					r.differ(m.at, "the command of the script %s differs by director, and %s gets that of %s: add its own to commands",
						s.name, m.director, s.director)
				}
			}
		}
	}
}
