package keepalived

import (
	"bytes"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const passwordWord = "auth_pass"

// secretWords are keywords whose arguments are never shown.
var secretWords = map[string]bool{passwordWord: true, "password": true, "key": true}

// isSecret reports whether a keyword's arguments are secret, even if it is misspelled.
func isSecret(word string) bool {
	return secretWords[word] || closest(word, []string{passwordWord, "password"}) != ""
}

// redactor removes misplaced passwords from statements as they are parsed, so that no remark can quote one.
type redactor struct {
	// line is that of the last password. A brace in a password turns its remainder into another statement.
	line position
}

// redact handles a statement in the block of parent, which is nil at the top level.
func (r *redactor) redact(s, parent *statement) {
	first := s.words[0]
	inside := parent != nil && parent.containsSecrets()
	mayBeSecret := inside && first != "auth_type"
	s.hidden = s.at == r.line || mayBeSecret

	if inside && first == "auth_type" && len(s.words) > 2 {
		s.words = append(s.words[:2:2], "…")
		s.text = strings.Join(s.words, " ")
	}

	if !strings.Contains(s.text, passwordWord) {
		return
	}
	for i, word := range s.words {
		if !strings.HasPrefix(word, passwordWord) {
			continue
		}
		r.line = s.at
		if i > 0 || word != passwordWord {
			s.words = append(s.words[:i:i], passwordWord+"…")
			s.text = strings.Join(s.words, " ")
		}
		return
	}
}

// containsSecrets reports whether the statements in the block of s may be passwords or keys.
func (s *statement) containsSecrets() bool {
	return s.hidden || s.words[0] == "authentication" || s.words[0] == "auth_hmac"
}

// checkPasswords reports passwords that a comment character cuts short. Statements have no comments, so it reads the
// line again from the director's file, whose text is given, or from an included file.
func (d *director) checkPasswords(text []byte, include func(string) ([]byte, error)) {
	for _, v := range d.instances {
		if v.AuthPass == "" || len(v.AuthPass) == spec.MaxAuthPass {
			continue
		}

		s, source := v.password, text
		if s.at.file != d.file && include != nil {
			source, _ = include(s.at.file) // it was read a moment ago
		}
		lines := bytes.SplitN(source, []byte("\n"), s.at.line+1)
		if len(lines) < s.at.line {
			continue
		}

		for _, mark := range []string{"!", "#"} {
			if bytes.Contains(lines[s.at.line-1], []byte(s.word(1)+mark)) {
				v.todo(s, "keepalived cuts the password at the first ! or #, which starts a comment: give only the part before it")
			}
		}
	}
}
