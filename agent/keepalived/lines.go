package keepalived

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/textfile"
)

// line is a line as keepalived understands it: without comments, with variables replaced, and with braces on lines of
// their own.
type line struct {
	text string
	at   position
}

// lineReader reads the lines of a configuration and of all that it includes.
type lineReader struct {
	// id is what @ conditions compare with: the director's name.
	id string
	// include reads an included file. It is nil if includes are disabled.
	include func(name string) ([]byte, error)
	tree    tree
	// pwd is the directory of the file that is being read.
	pwd dualPath
	remarks
	lines []line
	// ids are those that @ conditions name, in their order.
	ids       []string
	variables map[string][]string
	// defining is the variable whose value continues on the next line.
	defining string
	// These count toward the limits.
	size, depth, included, generated int
}

// read adds the lines of a text.
func (r *lineReader) read(name string, text []byte) error {
	name = shownName(name)
	r.size += len(text)
	if r.size > maxInput {
		return tooLarge(name)
	}

	bare := bytes.TrimRight(text, "\r\n")
	endsLinesWithCR := !bytes.Contains(bare, []byte("\n")) && bytes.Contains(bare, []byte("\r"))
	if endsLinesWithCR {
		r.todo(&statement{text: "CR line ends", at: position{name, 1}}, "keepalived reads this file as one line, so it runs another configuration")
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}

	text, err := textfile.Decode(text)
	if err != nil {
		return fmt.Errorf("%s: %w: give a keepalived.conf", name, err)
	}
	lines := strings.Split(string(text), "\n")

	r.lines = slices.Grow(r.lines, len(lines)+2*bytes.Count(text, []byte("{")))
	for i, written := range lines {
		text := withoutComment(strings.TrimRight(written, "\r"))
		at := position{name, i + 1}
		if len(text) >= keepalivedLine {
			r.todo(&statement{text: "a long line", at: at}, "it is converted, but keepalived cannot read lines of %d bytes or more", keepalivedLine)
		}

		// Terraform's strings are Unicode. A guess at the encoding would change the bytes of a password or a command.
		if !utf8.ValidString(text) {
			r.todo(&statement{text: "bytes that are not UTF-8", at: at},
				"Terraform cannot represent them, so they become U+FFFD: if they matter, as in a password or a command, replace them in keepalived.conf first")
			text = strings.ToValidUTF8(text, string(utf8.RuneError))
		}

		if err := r.add(text, at, 0); err != nil {
			return err
		}
	}
	return nil
}

// keepalivedLine is the length from which keepalived splits or ignores a line.
const keepalivedLine = 1023

// maxDepth limits the recursive expansion of a line. keepalived would loop forever.
const maxDepth = 64

// add expands a line into zero or more lines, and appends them.
func (r *lineReader) add(text string, at position, depth int) error {
	if r.defining != "" {
		r.define(text)
		return nil
	}
	if text == "" {
		return nil
	}

	r.size += len(text)
	if r.size > 2*maxInput {
		return tooLarge(at.file)
	}

	s := statement{text: text, at: at}
	if depth > maxDepth {
		s.text, _, _ = strings.Cut(text, " ") // the rest may be a password
		r.todo(&s, "it repeats or includes itself endlessly, so it is omitted")
		return nil
	}

	if text[0] == '@' {
		rest, applies := r.condition(text)
		if !applies {
			return nil
		}
		return r.add(rest, at, depth+1)
	}
	if text[0] == '$' && r.definition(text) {
		return nil
	}
	if strings.HasPrefix(text, "~SEQ") || strings.HasPrefix(text, "~LST") {
		return r.repeat(&s, depth)
	}

	if strings.IndexByte(text, '$') >= 0 {
		if replaced, changed := r.replace(text, at); changed {
			return r.addExpansion(replaced, at, depth+1)
		}
	}

	if pattern, is := includes(text); is {
		return r.addIncluded(&s, pattern)
	}
	r.split(text, at)
	return nil
}

// addExpansion adds the lines that replacing the variables of one line has produced.
func (r *lineReader) addExpansion(lines []string, at position, depth int) error {
	if err := r.generate(len(lines)-1, at); err != nil {
		return err
	}

	for _, one := range lines {
		if err := r.add(withoutComment(one), at, depth); err != nil {
			return err
		}
	}
	return nil
}

// condition returns what follows @ID or @^ID, and whether it is for this director.
func (r *lineReader) condition(text string) (rest string, applies bool) {
	id := text[1:]
	if end := strings.IndexAny(id, " \t"); end >= 0 {
		id, rest = id[:end], id[end:]
	}
	id, others := strings.CutPrefix(id, "^")

	mayRecord := len(r.ids) < maxDirectors || id == r.id
	if mayRecord && !slices.Contains(r.ids, id) {
		r.ids = append(r.ids, id)
	}
	return strings.TrimLeft(rest, " \t"), (id == r.id) != others
}

// split puts braces on lines of their own.
func (r *lineReader) split(text string, at position) {
	for text != "" {
		i := brace(text)
		if i < 0 {
			r.lines = append(r.lines, line{text, at})
			return
		}
		if before := strings.TrimRight(text[:i], " \t"); before != "" {
			r.lines = append(r.lines, line{before, at})
		}
		r.lines = append(r.lines, line{text[i : i+1], at})
		text = strings.TrimLeft(text[i+1:], " \t")
	}
}

// brace returns where the first brace outside of quotes is, or -1.
func brace(text string) int {
	quoted := false
	for i := range len(text) {
		switch text[i] {
		case '"':
			quoted = !quoted
		case '{', '}':
			if !quoted {
				return i
			}
		}
	}
	return -1
}

// withoutComment removes a comment, which begins with ! or # anywhere outside of quotes, and white space around the
// rest.
func withoutComment(text string) string {
	text = strings.Trim(text, " \t")
	if !strings.ContainsAny(text, "!#") {
		return text
	}

	var b strings.Builder
	quoted := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '"':
			quoted = !quoted
		case c == '\\' && i+1 < len(text):
			i++
			if quoted || !startsComment(text[i]) {
				b.WriteByte(c)
			}
			b.WriteByte(text[i])
			continue
		case startsComment(c) && !quoted:
			return strings.TrimRight(b.String(), " \t")
		}
		b.WriteByte(text[i])
	}
	return b.String()
}

func startsComment(c byte) bool { return c == '!' || c == '#' }
