package keepalived

import (
	"cmp"
	"regexp"
	"strings"
)

// definition stores a variable, $NAME=VALUE, whose value may continue on the next lines.
func (r *lineReader) definition(text string) bool {
	name, value, found := strings.Cut(text[1:], "=")
	name = strings.TrimRight(name, " \t")
	if !found || nameLength(name) != len(name) || name == "" {
		return false
	}

	r.set(name, nil)
	r.defining = name
	r.define(strings.TrimLeft(value, " \t"))
	return true
}

func (r *lineReader) set(name string, lines []string) {
	if r.variables == nil {
		r.variables = map[string][]string{}
	}
	r.variables[name] = lines
}

// define adds a line to the variable that is being defined. The last one does not end in a backslash.
func (r *lineReader) define(text string) {
	value, more := strings.CutSuffix(text, `\`)
	r.variables[r.defining] = append(r.variables[r.defining], strings.TrimRight(value, " \t"))
	if !more {
		r.defining = ""
	}
}

// nameLength returns the length of the variable name at the start of text.
func nameLength(text string) int {
	for i := range len(text) {
		c := rune(text[i])
		laterDigit := i > 0 && isDigit(c)
		if !isLetter(c) && c != '_' && !laterDigit {
			return i
		}
	}
	return len(text)
}

// maxLine is how long replacing variables may make a line. keepalived itself reads 1024 bytes.
const maxLine = 64 << 10

// replace expands variables. A multiline value produces several lines.
func (r *lineReader) replace(text string, at position) (lines []string, changed bool) {
	whole := statement{text: text, at: at}
	var b strings.Builder
	for {
		i := strings.IndexByte(text, '$')
		if i < 0 || b.Len() > maxLine || len(lines) > maxGenerated {
			break
		}

		value, length := r.value(text[i:])
		if length == 0 {
			value, length = r.predefined(text[i:], &whole)
		}
		if length == 0 {
			b.WriteString(text[:i+1])
			text = text[i+1:]
			continue
		}

		changed = true
		b.WriteString(text[:i])
		text = text[i+length:]
		for k, one := range value {
			if k > 0 {
				lines = append(lines, b.String())
				b.Reset()
			}
			b.WriteString(one)
		}
	}

	b.WriteString(text)
	return append(lines, b.String()), changed
}

// value returns the value of the variable at the start of text and the length of the reference, or 0 if there is none.
// Without braces, the name must be followed by white space, a comma, a parenthesis or the end of the line.
func (r *lineReader) value(text string) (value []string, length int) {
	name, braces := strings.CutPrefix(text[1:], "{")
	n := nameLength(name)
	end := ""
	if n < len(name) {
		end = name[n : n+1]
	}

	length = 1 + n
	if braces {
		if end != "}" {
			return nil, 0
		}
		length += 2
	} else if end != "" && !strings.Contains(" \t,)", end) {
		return nil, 0
	}

	value, known := r.variables[name[:n]]
	if !known {
		return nil, 0
	}
	return value, length
}

var predefinedVariable = regexp.MustCompile(`^\$(?:\{(_[A-Z]+)(?:\s+([^\s}]+)[^}]*)?\}|(_[A-Z]+)(?:[\s,)]|$))`)

// predefined is value for keepalived's own variables, in a line. Some depend on the director, and leave a remark.
func (r *lineReader) predefined(text string, line *statement) (value []string, length int) {
	if !strings.HasPrefix(text, "$_") && !strings.HasPrefix(text, "${_") {
		return nil, 0
	}
	m := predefinedVariable.FindStringSubmatch(text)
	if m == nil {
		return nil, 0
	}

	name, argument, written := m[1], m[2], m[0]
	if name == "" {
		name, written = m[3], "$"+m[3]
	}

	var is, doubt string
	switch _, including := includes(line.text); name {
	case "_HASH":
		is = `\#`
	case "_BANG":
		is = `\!`
	case "_PWD":
		is = r.pwd.remote
		if !r.tree.known && !including {
			doubt = "fix the path if the file is in another directory on the director"
		}
	case "_INSTANCE":
		is, doubt = r.id, "keepalived uses the host name, so name the director as its host"
	case "_RANDOM":
		is = cmp.Or(argument, "0")
		doubt = "keepalived picks another number at each start"
	case "_ENV":
		doubt = "keepalived's environment is not known here, so write the value into the copy"
	default:
		return nil, 0
	}

	if doubt != "" && !strings.HasPrefix(line.text, "router_id") {
		r.todo(&statement{text: written, at: line.at}, "it is taken as %q: %s", is, doubt)
	}
	return []string{is}, len(written)
}
