package checkscript

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

func (m *checkScriptModel) command() attribute.Command {
	return attribute.Command{Shared: m.Command, ByDirector: m.Commands}
}

func (m *checkScriptModel) commands() attribute.Commands { return attribute.Commands{"": m.command()} }

func (m *checkScriptModel) DirectorsToValidate() []string { return m.commands().DirectorsToValidate() }

func (m *checkScriptModel) ConfigPointer(director, pointer string) string {
	return m.commands().ConfigPointer(director, pointer)
}

func (m *checkScriptModel) TargetDirectors(all []string) ([]string, bool, spec.FieldErrors) {
	targets, known, errs := m.Model.TargetDirectors(all)
	return targets, known, append(errs, placement.CheckCommands(m.commands(), targets, all)...)
}

func (m *checkScriptModel) PrepareImport(actual map[string]spec.CheckScript, _ []string) {
	m.Commands = attribute.ImportCommands(commandsOf(actual))
}

func commandsOf(byDirector map[string]spec.CheckScript) map[string][]string {
	all := map[string][]string{}
	for director, v := range byDirector {
		all[director] = v.Command
	}
	return all
}
