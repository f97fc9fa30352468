package placement

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
)

// CheckCommands reports entries of commands that name no director of the provider, and targets that have no command.
func CheckCommands(commands attribute.Commands, targets, all []string) (errs spec.FieldErrors) {
	for _, parent := range slices.Sorted(maps.Keys(commands)) {
		command, at := commands[parent], parent+"/commands"
		errs = append(errs, UnknownDirectors(at, command.Directors(), all)...)

		for _, director := range targets {
			if command.IsMissingOn(director) {
				errs = append(errs, spec.FieldError{Pointer: at, Detail: fmt.Sprintf(
					"%s has no command: add it to commands, or set command for the directors without an entry", director)})
			}
		}
	}
	return errs
}
