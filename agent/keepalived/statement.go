package keepalived

import (
	"strings"
)

// statement is a keyword with its arguments and optional block.
type statement struct {
	// words are without quotes. There is at least one.
	words []string
	text  string
	at    position
	block bool
	body  []*statement
	// read is set once the body's statements have been processed individually.
	read bool
	// before is the previous statement with the same keyword in the same block.
	before *statement
	// counts is set if keepalived accepts the value, and used if the conversion uses it.
	counts, used bool
	// hidden is set if even the first word may be part of a secret.
	hidden bool
	// traced has the passwords that the scripts of its command reveal.
	traced scriptPasswords
}

// near formats the statement's position for a remark about other.
func (s *statement) near(other *statement) string {
	if s.at.file == other.at.file {
		return "line " + itoa(s.at.line)
	}
	return s.at.String()
}

// word returns the word at index i, or "".
func (s *statement) word(i int) string {
	if i < len(s.words) {
		return s.words[i]
	}
	return ""
}

// shown formats the statement for a remark: on one line, truncated, and without secrets. It includes the block if whole is
// set, or if the block's statements were not processed individually.
func (s *statement) shown(whole bool) string {
	if len(s.words) > 0 && isSecret(s.words[0]) {
		return s.words[0] + " …"
	}
	if s.hidden {
		return "…"
	}
	if len(s.passwords()) > 0 {
		// Quotes and escapes may split a password, so no argument is shown.
		return masked(commandWords(s.text, false))[0] + " …"
	}

	showsBody := whole || !s.read
	withBlock := s.block && showsBody
	enough := 160
	if whole || withBlock {
		enough = 2000
	}

	text := strings.Map(func(r rune) rune {
		if r < ' ' {
			return ' '
		}
		return r
	}, s.text)
	if withBlock {
		var inside []string
		for _, one := range s.body {
			if len(inside) > enough {
				break
			}
			inside = append(inside, one.shown(whole))
		}
		text += " { " + strings.Join(inside, "; ") + " }"
	}

	if runes := []rune(text); len(runes) > enough {
		return string(runes[:enough]) + "…"
	}
	return text
}

// maxNesting exceeds keepalived's deepest nesting: a url in a check in a real server in a virtual server.
const maxNesting = 16

// parse builds the statement tree. Syntax errors become remarks. trace returns the passwords that a statement gives to scripts.
func parse(lines []line, trace func(*statement) scriptPasswords) (top []*statement, odd remarks) {
	type level struct {
		of   *statement
		body *[]*statement
	}
	open := []level{{body: &top}}

	// All statements are in one slice, which never grows, and their words in another: there may be a million.
	all := make([]statement, 0, len(lines))
	words := make([]string, 0, 3*len(lines))
	var secrets redactor

	for _, l := range lines {
		here := open[len(open)-1]
		if len(open) > maxNesting {
			odd.todo(here.of, "it is omitted, with everything after it: blocks are nested deeper than keepalived supports")
			return top, odd
		}

		switch l.text {
		case "{":
			body := *here.body
			if len(body) == 0 || body[len(body)-1].block {
				odd.todo(&statement{text: l.text, at: l.at}, "no keyword precedes this brace: keepalived ignores it")
				continue
			}
			of := body[len(body)-1]
			of.block = true
			open = append(open, level{of, &of.body})
		case "}":
			if len(open) == 1 {
				odd.todo(&statement{text: l.text, at: l.at}, "there is one closing brace too many: keepalived ignores it")
				continue
			}
			open = open[:len(open)-1]
		default:
			first := len(words)
			var closed bool
			words, closed = split(l.text, words)
			if len(words) == first {
				continue
			}

			all = append(all, statement{words: words[first:len(words):len(words)], text: l.text, at: l.at})
			s := &all[len(all)-1]
			secrets.redact(s, here.of)
			s.traced = trace(s)
			if !closed {
				odd.todo(s, "a quote is not closed: keepalived ignores what follows it")
			}
			*here.body = append(*here.body, s)
		}
	}

	for _, l := range open[1:] {
		odd.todo(l.of, "its closing brace is missing")
	}
	return top, odd
}

// split appends the words of a line. Text in double quotes is one word.
func split(text string, words []string) (all []string, closed bool) {
	for {
		for text != "" && isSpace(text[0]) {
			text = text[1:]
		}
		if text == "" {
			return words, true
		}

		if text[0] == '"' {
			word, rest, found := strings.Cut(text[1:], `"`)
			if !found {
				return words, false
			}
			words, text = append(words, word), rest
			continue
		}

		end := 0
		for end < len(text) && text[end] != '"' && !isSpace(text[end]) {
			end++
		}
		words = append(words, text[:end])
		text = text[end:]
	}
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\f' || c == '\v' }

func isBlank(c byte) bool { return c == ' ' || c == '\t' }

func isQuote(c byte) bool { return c == '"' || c == '\'' }

// arguments returns the words after the keyword in a line with a command. It preserves escapes.
func (s *statement) arguments() []string {
	words := commandWords(s.text, true)
	return words[min(1, len(words)):]
}

// commandWords splits a command into words. It honors single and double quotes, even within a word.
func commandWords(text string, keepEscapes bool) []string {
	var words []string
	var b strings.Builder
	var quote byte
	inside := false

	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			if keepEscapes {
				b.WriteByte(c)
			}
			i++
			b.WriteByte(text[i])
			inside = true
		case quote != 0 && c == quote:
			quote = 0
		case quote == 0 && isQuote(c):
			quote, inside = c, true
		case quote == 0 && isBlank(c):
			if inside {
				words = append(words, b.String())
				b.Reset()
			}
			inside = false
		default:
			b.WriteByte(c)
			inside = true
		}
	}

	if inside {
		words = append(words, b.String())
	}
	return words
}
