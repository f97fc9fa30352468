package keepalived

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkScript is a check script of all directors.
type checkScript struct {
	*script
	name, label string
	director    string // whose script it is
	// commands is empty unless the script runs a program.
	commands ownCommands
}

func newCheckScript(name, director string, s *script) *checkScript {
	merged := &checkScript{script: s, name: name, director: director, commands: ownCommands{}}
	if len(s.Command) > 0 {
		merged.commands[director] = s.Command
	}
	return merged
}

// merge adds another director's definition. That director keeps its command, and gets the other settings of the first one.
func (s *checkScript) merge(director string, other *script) {
	s.remarks = append(s.remarks, other.remarks...)
	s.use(other.programs...)

	settings := other.CheckScript
	if len(s.Command) > 0 && len(other.Command) > 0 {
		s.commands[director] = other.Command
		settings.Command = s.Command
	}
	if spec.Equal(s.CheckScript, settings) {
		return
	}

	usual, own := fieldsOf(s.CheckScript), fieldsOf(settings)
	first := usual.differences(own)[0]
	s.todo(other.at, "%s and %s differ in this script (%s %s and %s): that of %[1]s runs on all directors",
		s.director, director, first, shownValue(usual.get(first)), shownValue(own.get(first)))
}

// checkScripts merges the scripts of all directors by name. A different script with the same name is renamed, unless an
// instance tracks it, in which case the definitions are merged.
func checkScripts(directors []*director) []*checkScript {
	restoreDifferingCommands(directors)

	var all []*checkScript
	var names namespace
	positions := map[string]int{}

	for _, d := range directors {
		renamed := map[string]string{}
		for _, s := range d.scripts {
			if !s.tracked || !s.runs() {
				d.remarks = append(d.remarks, s.remarks...)
				continue
			}

			name := objectName(s.name)
			switch i, exists := positions[name]; {
			case !exists:
				positions[names.unique(name)] = len(all)
				all = append(all, newCheckScript(name, d.name, s))
			case s.at == nil && !spec.Equal(all[i].CheckScript, s.CheckScript):
				free := names.unique(name)
				renamed[s.name] = free
				positions[free] = len(all)
				s.name = free
				all = append(all, newCheckScript(free, d.name, s))
			default:
				all[i].merge(d.name, s)
			}
		}
		d.renameScripts(renamed)
	}
	return all
}

// restoreDifferingCommands undoes the conversion to a built-in check where the directors check different things. Only a command
// can differ by director.
func restoreDifferingCommands(directors []*director) {
	byName := map[string][]*script{}
	for _, d := range directors {
		for _, s := range d.scripts {
			hasCommand := len(s.Command) > 0 || len(s.replaced.programs) > 0
			if s.tracked && s.at != nil && hasCommand {
				byName[s.name] = append(byName[s.name], s)
			}
		}
	}

	for _, all := range byName {
		differs := func(s *script) bool { return s.Unit != all[0].Unit || !spec.Equal(s.Probes, all[0].Probes) }
		if slices.ContainsFunc(all, differs) {
			for _, s := range all {
				s.restoreCommand()
			}
		}
	}
}

// restoreCommand makes a built-in check run the command that it replaced.
func (v *script) restoreCommand() {
	if len(v.replaced.programs) == 0 {
		return
	}

	run := v.replaced.programs[0]
	if v.user != nil {
		run.user, run.byDefault = userOf(v, v.user, v.user.words[1:]), nil
		v.remarks = slices.DeleteFunc(v.remarks, func(r Remark) bool { return r.idle && v.user.at == position{r.File, r.Line} })
	}

	v.Command, v.Unit, v.Probes = run.command, "", spec.Probes{}
	v.use(run)

	// init reads only its own host's file, for which a built-in check would do.
	v.todo(run.at, "it stays a program, because the directors check different things: init --keepalived does not allow it, so copy its block from programs.hcl")
}

// renameScripts updates the health checks in one pass, because one script's new name can be another's old name.
func (d *director) renameScripts(renamed map[string]string) {
	change := func(h *spec.HealthCheck) *spec.HealthCheck {
		if h == nil || h.Script == nil || renamed[h.Script.Name] == "" {
			return h
		}
		changed, script := *h, *h.Script
		script.Name = renamed[script.Name]
		changed.Script = &script
		return &changed
	}

	for _, v := range d.services {
		v.HealthCheck = change(v.HealthCheck)
		for _, r := range v.servers {
			r.HealthCheck = change(r.HealthCheck)
		}
	}
}
