package keepalived

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
)

// passwordVariables has a reference to the variable for each password in a command. Commands with the same one share it.
type passwordVariables struct {
	references map[string]expression
	traced     scriptPasswords
}

// scriptPasswords returns those of all directors.
func (c *configuration) scriptPasswords() (all scriptPasswords) {
	for _, d := range c.directors {
		all.add(d.passwords)
	}
	return all
}

// declarePasswords declares a variable for each password in the commands of check scripts and hooks.
func (w *writer) declarePasswords() {
	w.passwords = passwordVariables{references: map[string]expression{}, traced: w.c.scriptPasswords()}
	var names namespace
	declare := func(label string, lines []use, command []string) {
		for i, passwords := range w.passwords.traced.in(command) {
			for _, part := range splitAtPasswords(command[i], passwords) {
				if !part.isPassword || w.passwords.references[part.text] != "" {
					continue
				}

				// It is not ephemeral, because Terraform stores a command.
				name := strings.ReplaceAll(names.unique(label+"_password"), "-", "_")
				declared := variable{name: name, description: w.describePassword(lines, command, i), sensitive: true}
				w.passwords.references[part.text] = w.declare(declared)
			}
		}
	}

	for _, s := range w.c.scripts {
		declare(s.label, s.programs, s.Command)
		for _, director := range slices.Sorted(maps.Keys(s.commands)) {
			declare(s.label, s.programs, s.commands[director])
		}
	}
	for _, r := range w.c.routers {
		for _, m := range r.members {
			hooks := r.hooksOn(m)
			for _, name := range slices.Sorted(maps.Keys(hooks)) {
				declare(r.label+"_"+label(name), m.programs, hooks[name].Command)
			}
		}
	}
	for _, b := range w.c.services {
		for _, name := range slices.Sorted(maps.Keys(b.Notify)) {
			declare(b.label+"_"+label(name), b.programs, b.Notify[name].Command)
		}
	}
}

// describePassword tells the operator where to find the password in one word of a command.
func (w *writer) describePassword(lines []use, command []string, word int) string {
	shown := w.passwords.traced.masked(command)
	description := fmt.Sprintf("What … stands for in the argument %s of %s", shown[word], path.Base(shown[0]))
	if shown[word] == "…" {
		description = fmt.Sprintf("Argument %d of %s", word, path.Base(shown[0]))
	}
	if i := slices.IndexFunc(lines, func(u use) bool { return slices.Equal(u.command, command) }); i >= 0 {
		description += ", in " + w.place(lines[i].at.at)
	}
	return description + "."
}

// substitute returns a copy of some fields whose commands refer to the variables.
func (v passwordVariables) substitute(fields object) object {
	if len(v.references) == 0 {
		return fields
	}

	fields = slices.Clone(fields)
	for i, f := range fields {
		switch value := f.value.(type) {
		case []any:
			if f.name == "command" {
				fields[i].value = v.command(value)
			}
		case object:
			if f.name == "commands" {
				fields[i].value = v.commands(value)
			} else {
				fields[i].value = v.substitute(value)
			}
		}
	}
	return fields
}

// commands is substitute for the commands of each director.
func (v passwordVariables) commands(byDirector object) object {
	byDirector = slices.Clone(byDirector)
	for i, f := range byDirector {
		if command, is := f.value.([]any); is {
			byDirector[i].value = v.command(command)
		}
	}
	return byDirector
}

func (v passwordVariables) command(list []any) []any {
	command := make([]string, len(list))
	for i, word := range list {
		command[i], _ = word.(string)
	}

	list = slices.Clone(list)
	for i, passwords := range v.traced.in(command) {
		if len(passwords) > 0 {
			list[i] = v.template(splitAtPasswords(command[i], passwords))
		}
	}
	return list
}

// template returns the expression that yields a word.
func (v passwordVariables) template(word []segment) expression {
	if len(word) == 1 {
		return v.references[word[0].text]
	}

	var b strings.Builder
	for _, part := range word {
		if part.isPassword {
			b.WriteString("${" + string(v.references[part.text]) + "}")
			continue
		}

		// A dollar sign would escape the reference that follows it.
		text := strings.TrimRight(part.text, "$")
		literal := quote(text)
		b.WriteString(literal[1 : len(literal)-1])
		if dollars := part.text[len(text):]; dollars != "" {
			b.WriteString(`${"` + dollars + `"}`)
		}
	}
	return expression(`"` + b.String() + `"`)
}
