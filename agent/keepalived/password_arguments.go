package keepalived

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// secretName matches the name of an option, variable, header or parameter that suggests a credential.
const secretName = `[\w-]*(?:pass(?:word|wd|phrase)?|pwd|secret|token|cli_auth|(?:api|access|secret|auth)[-_]?key)`

// secretOption matches an option whose value, the next argument, is a credential.
var secretOption = regexp.MustCompile(`(?i)^--?(?:` + secretName + `|oauth2-bearer)$`)

// embeddedSecrets match a credential within one argument of any program. Their group is the credential.
var embeddedSecrets = []*regexp.Regexp{
	// An option or a variable.
	regexp.MustCompile(`(?is)^\$?` + secretName + `=(.+)`),
	// An HTTP header.
	regexp.MustCompile(`(?i)^(?:--header=)?(?:[\w-]*authorization|cookie|` + secretName + `): *(?:(?:basic|bearer) +)?(\S.*)`),
	// The password of a URL.
	regexp.MustCompile(`://[^\s/:@]*:([^\s/]+)@`),
	// A parameter of a URL or a form.
	regexp.MustCompile(`(?i)[?&](?:key|sig|signature|` + secretName + `)=([^\s&'"]+)`),
	// A member of a JSON object.
	regexp.MustCompile(`(?i)"` + secretName + `" *: *"([^"]+)"`),
	// The path of a webhook, which is all that protects it.
	regexp.MustCompile(`(?i)https?://(?:hooks\.[^\s/]+|[^\s/]*\bwebhook\.[^\s/]+|hc-ping\.com|api\.telegram\.org|\S*?/(?:web)?hooks)/([^\s'"]+)`),
}

// passwordOption is a short option for a password. In other programs, the same letters often mean a port or an address.
type passwordOption struct {
	// programs has the starts of the programs' names.
	programs []string
	// attached matches an argument that includes the password, as its group. separate matches an argument that precedes it.
	attached, separate *regexp.Regexp
	// afterUser is set if the value is USER:PASSWORD.
	afterUser bool
}

var passwordOptions = []passwordOption{
	{programs: []string{"mysql", "mariadb"}, attached: regexp.MustCompile(`(?s)^-p(.+)`)},
	{programs: []string{"redis-cli", "valkey-cli"}, separate: regexp.MustCompile(`^-a$`)},
	{programs: []string{"ldap"}, attached: regexp.MustCompile(`(?s)^-w(.+)`), separate: regexp.MustCompile(`^-w$`)},
	{programs: []string{"sshpass", "mongo", "check_mysql"}, attached: regexp.MustCompile(`(?s)^-p(.+)`), separate: regexp.MustCompile(`^-p$`)},
	{programs: []string{"ipmitool"}, attached: regexp.MustCompile(`(?s)^-P(.+)`), separate: regexp.MustCompile(`^-P$`)},
	{programs: []string{"check_http"}, separate: regexp.MustCompile(`^-a$`), afterUser: true},
	{
		programs:  []string{"curl"},
		attached:  regexp.MustCompile(`(?s)^-[fksSLIi]*[uU](.+)`),
		separate:  regexp.MustCompile(`^(-[A-Za-z]*[uU]|--(proxy-)?user)$`),
		afterUser: true,
	},
}

// password returns the password in an argument, or "". previous is the argument before it.
func (o passwordOption) password(previous, argument string) (value string) {
	if o.separate != nil && o.separate.MatchString(previous) {
		value = argument
	} else if o.attached != nil {
		if match := o.attached.FindStringSubmatch(argument); match != nil {
			value = match[1]
		}
	}

	if o.afterUser {
		_, value, _ = strings.Cut(value, ":")
	}
	return value
}

// passwordsIn returns the credentials in each word of a command. A positional one needs scriptPasswords.
func passwordsIn(command []string) [][]string {
	found := make([][]string, len(command))

	// A program may be any word, such as after sudo or timeout. Its option takes one password, and later ones are another program's.
	var expected *passwordOption
	previous := ""
	for i, word := range command {
		found[i] = passwordsOfWord(previous, word)
		if expected != nil {
			if password := expected.password(previous, word); password != "" {
				found[i], expected = []string{password}, nil
			}
		}

		if option := passwordOptionOf(word); option != nil && found[i] == nil {
			expected = option
		}
		previous = word
	}
	return found
}

// passwordOptionOf returns the option of the program that a word names, or nil.
func passwordOptionOf(word string) *passwordOption {
	name := path.Base(word)
	for i, option := range passwordOptions {
		if slices.ContainsFunc(option.programs, func(start string) bool { return strings.HasPrefix(name, start) }) {
			return &passwordOptions[i]
		}
	}
	return nil
}

// passwordsOfWord returns the credentials that a word has with any program. Each is a part of the word.
func passwordsOfWord(previous, word string) (all []string) {
	isValue := secretOption.MatchString(previous) && !strings.HasPrefix(previous, "--no-")
	if isValue && word != "" {
		return []string{word}
	}

	for _, pattern := range embeddedSecrets {
		for _, match := range pattern.FindAllStringSubmatch(word, -1) {
			all = append(all, match[1])
		}
	}

	// The word may be a command of its own, as after sh -c.
	if inner := commandWords(word, false); len(inner) > 1 {
		all = append(all, slices.Concat(passwordsIn(inner)...)...)
	}

	// A password with quotes or escapes in it is not a part of the word, so the whole word is the secret.
	if slices.ContainsFunc(all, func(password string) bool { return !strings.Contains(word, password) }) {
		return []string{word}
	}
	return all
}

// segment is a part of a word.
type segment struct {
	text       string
	isPassword bool
}

// splitAtPasswords divides a word at every occurrence of one of the passwords.
func splitAtPasswords(word string, passwords []string) (all []segment) {
	if len(passwords) == 0 {
		return []segment{{text: word}}
	}

	// One password may contain another, so the longest goes first.
	longest := slices.MaxFunc(passwords, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
	others := slices.DeleteFunc(slices.Clone(passwords), func(p string) bool { return p == longest })
	for i, between := range strings.Split(word, longest) {
		if i > 0 {
			all = append(all, segment{text: longest, isPassword: true})
		}
		if between != "" {
			all = append(all, splitAtPasswords(between, others)...)
		}
	}
	return all
}

// masked is for a command whose scripts were not read.
func masked(command []string) []string { return scriptPasswords{}.masked(command) }

func maskedText(text string, passwords []string) string {
	var b strings.Builder
	for _, part := range splitAtPasswords(text, passwords) {
		if part.isPassword {
			part.text = "…"
		}
		b.WriteString(part.text)
	}
	return b.String()
}

// passwords returns the credentials in a statement of any kind: it may be misspelled, or in a block that is omitted.
func (s *statement) passwords() []string {
	// Every pattern needs one of these, and most statements have none.
	if !strings.ContainsAny(s.text, "-=:") {
		return s.traced.all()
	}
	return append(slices.Concat(passwordsIn(commandWords(s.text, false))...), s.traced.all()...)
}

// notePassword explains where the password of a command has gone.
func (p program) notePassword(to remarkTarget, s *statement) {
	if len(slices.Concat(s.traced.in(p.command)...)) > 0 {
		to.list().note(s, "its arguments seem to contain a password, which is a sensitive variable here: "+
			"to keep it out of the Terraform state too, move it to a file that the script reads")
	}
}
