package keepalived

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/idiom"
)

// maxTraced is how many words of a command are traced. Each costs a reading of its scripts.
const maxTraced = 32

// scriptPasswords has the arguments that only a script reveals as passwords, because it passes them to a password option or
// variable. The key is the base name of the program, which a conversion preserves. The zero value has none.
type scriptPasswords map[string][]string

// tracePasswords reads the scripts of a command.
func tracePasswords(host idiom.Host, command []string) (found scriptPasswords) {
	passwordsOf := func(words []string) []string { return slices.Concat(passwordsIn(words)...) }
	command = command[:min(len(command), maxTraced)]

	for i, obvious := range passwordsIn(command) {
		var passwords []string
		switch isCode := i > 0 && command[i-1] == "-c" && slices.ContainsFunc(command[:i], isShell); {
		case isCode:
			passwords = tracePasswords(host, commandWords(command[i], false)).all()
		case i > 0 && command[i] != "" && len(obvious) == 0 && host.Trace(command, i, passwordsOf):
			passwords = []string{command[i]}
		}

		if len(passwords) > 0 {
			found.add(scriptPasswords{path.Base(command[0]): passwords})
		}
	}
	return found
}

// traceStatement reads the scripts that a statement seems to run. It ignores the keyword, which may be misspelled.
func traceStatement(host idiom.Host, s *statement) scriptPasswords {
	// A command with arguments has quotes or a script's path, and most statements have neither.
	isPath := strings.HasPrefix(s.word(1), "/") || path.Ext(s.word(1)) == ".sh"
	if !isPath && !strings.ContainsAny(s.text, `"'`) {
		return nil
	}

	line := commandLine(s)
	command := programOf(line).command
	if len(command) == 0 {
		command = commandWords(line, false)
	}
	found := tracePasswords(host, command)

	// Without outer quotes, the line has lost its inner ones, but remarks still show the words that they enclose.
	if words := s.arguments(); len(words) > 1 && !slices.Equal(words, command) {
		found.add(tracePasswords(host, words))
	}
	return found
}

func (p *scriptPasswords) add(more scriptPasswords) {
	for program, passwords := range more {
		if *p == nil {
			*p = scriptPasswords{}
		}
		all := slices.Concat((*p)[program], passwords)
		(*p)[program] = slices.Compact(slices.Sorted(slices.Values(all)))
	}
}

func (p scriptPasswords) all() []string {
	if len(p) == 0 {
		return nil
	}
	return slices.Concat(slices.Collect(maps.Values(p))...)
}

// in is passwordsIn with these passwords.
func (p scriptPasswords) in(command []string) [][]string {
	found := passwordsIn(command)
	if len(p) == 0 || len(command) == 0 {
		return found
	}

	for _, password := range p[path.Base(command[0])] {
		for i, word := range command {
			// The word may be a command of its own, whose quotes or escapes can divide the password.
			isInside := slices.Contains(commandWords(word, false), password)
			switch {
			case i == 0 || word != password && !isInside:
			case strings.Contains(word, password):
				found[i] = append(found[i], password)
			default:
				found[i] = append(found[i], word)
			}
		}
	}
	return found
}

// masked returns a command with an ellipsis for each password.
func (p scriptPasswords) masked(command []string) []string {
	words := make([]string, len(command))
	for i, passwords := range p.in(command) {
		words[i] = maskedText(command[i], passwords)
	}
	return words
}

// passwordsOfUses returns the passwords in some lines.
func passwordsOfUses(lines []use) (all scriptPasswords) {
	for _, u := range lines {
		all.add(u.at.traced)
	}
	return all
}
