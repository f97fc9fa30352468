package keepalived

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

// namedSecret matches an option or variable whose name suggests a secret, a URL with a password, and an HTTP credential.
var namedSecret = regexp.MustCompile(`(?i)(^|\s)(--?[\w-]*(pass(word|wd)?|pwd|secret|token)[= ]|\w*(pass(word|wd)?|pwd|secret|token)=)\S` +
	`|://[^\s/:@]*:[^\s/@]+@|authorization:`)

// passwordOptions matches the short option for a password in the arguments of some programs, by the start of their names. In
// other programs, the same letters often mean a port or an address.
var passwordOptions = map[string]*regexp.Regexp{
	"mysql":     regexp.MustCompile(` -p\S`),
	"mariadb":   regexp.MustCompile(` -p\S`),
	"redis-cli": regexp.MustCompile(` -a \S`),
	"ldap":      regexp.MustCompile(` -w ?\S`),
	"curl":      regexp.MustCompile(` (-u ?|--user )\S*:\S`),
}

// hasPassword reports whether the arguments seem to contain a password. It cannot recognize a positional one.
func (p program) hasPassword() bool {
	line := strings.Join(p.command, " ") + p.shell
	if namedSecret.MatchString(line) {
		return true
	}

	for name, option := range passwordOptions {
		isProgram := func(word string) bool { return strings.HasPrefix(path.Base(strings.Trim(word, `'"`)), name) }
		if slices.ContainsFunc(strings.Fields(line), isProgram) && option.MatchString(line) {
			return true
		}
	}
	return false
}

// notePassword adds a remark that does not repeat the arguments.
func (p program) notePassword(to remarkTarget, s *statement) {
	if p.hasPassword() {
		to.list().add(s, s.word(0)+" …", false, "its arguments seem to contain a password, which is copied in plain text: "+
			"before you commit this file, move the password to a file that the script reads")
	}
}
