package keepalived

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// object is a block's or object's fields in the order in which they are written. A value is a string, bool, numeral,
// expression, []any or object.
type object []field

type field struct {
	name  string
	value any
}

// expression is HCL that is written verbatim.
type expression string

// numeral is a JSON number literal.
type numeral string

func (o object) get(name string) any {
	for _, f := range o {
		if f.name == name {
			return f.value
		}
	}
	return nil
}

// set replaces a field, or adds it at the end.
func (o *object) set(name string, value any) {
	for i, f := range *o {
		if f.name == name {
			(*o)[i].value = value
			return
		}
	}
	*o = append(*o, field{name, value})
}

func (o object) rename(name, other string) {
	for i := range o {
		if o[i].name == name {
			o[i].name = other
		}
	}
}

func (o *object) remove(name string) {
	for i, f := range *o {
		if f.name == name {
			*o = append((*o)[:i:i], (*o)[i+1:]...)
			return
		}
	}
}

// differences returns the sorted names of the fields that differ between two objects.
func (o object) differences(other object) []string {
	var names []string
	for _, f := range slices.Concat(o, other) {
		if !equalValues(o.get(f.name), other.get(f.name)) {
			names = append(names, f.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// fieldsOf returns a spec's fields by the names of the API, which are those of the provider.
func fieldsOf(v any) object {
	text, err := json.Marshal(v, json.Deterministic(true), jsontext.AllowDuplicateNames(true))
	if err != nil {
		return nil // marshaling a spec cannot fail
	}
	o, _ := readValue(jsontext.NewDecoder(bytes.NewReader(text), jsontext.AllowDuplicateNames(true))).(object)
	return o
}

func readValue(d *jsontext.Decoder) any {
	token, err := d.ReadToken()
	if err != nil {
		return nil
	}

	switch token.Kind() {
	case '{':
		o := object{}
		for d.PeekKind() != '}' && d.PeekKind() != 0 {
			name, err := d.ReadToken()
			if err != nil {
				return o
			}
			text := name.String()
			o = append(o, field{text, readValue(d)})
		}
		_, _ = d.ReadToken()
		return o
	case '[':
		list := []any{}
		for d.PeekKind() != ']' && d.PeekKind() != 0 {
			list = append(list, readValue(d))
		}
		_, _ = d.ReadToken()
		return list
	case '"':
		return token.String()
	case 't', 'f':
		return token.Bool()
	case '0':
		return numeral(token.String())
	}
	return nil
}

// defaults holds the default field values, keyed by resource type or nested object name.
type defaults map[string]object

func newDefaults() defaults {
	instance, service := spec.DefaultVRRPInstance(), spec.DefaultVirtualServer()
	instance.Recommended, instance.ChecksumCompatibility, instance.AcceptMode = true, "", nil
	service.Recommended, service.Scheduler = true, recommended.Scheduler

	tls := fieldsOf(spec.DefaultTLSCheck())
	return defaults{
		"lvs_vrrp_instance":   fieldsOf(instance),
		"lvs_virtual_server":  fieldsOf(service),
		"lvs_real_server":     fieldsOf(spec.DefaultRealServer()),
		"health_check":        fieldsOf(spec.DefaultHealthCheck()),
		"http":                fieldsOf(spec.DefaultHTTPCheck()),
		"tls":                 tls,
		"starttls":            tls,
		"dns":                 fieldsOf(spec.DefaultDNSCheck()),
		"smtp":                fieldsOf(spec.DefaultSMTPCheck()),
		"persistence":         fieldsOf(spec.DefaultPersistence()),
		"quorum":              fieldsOf(spec.DefaultQuorum()),
		"tunnel":              fieldsOf(spec.DefaultTunnelOptions()),
		"garp":                fieldsOf(spec.DefaultGARP()),
		"connection_sync":     fieldsOf(spec.DefaultConnectionSync()),
		"notify":              fieldsOf(spec.DefaultHook()),
		"additional_requests": fieldsOf(spec.AdditionalRequest{HTTPRequest: spec.DefaultHTTPRequest()}),
		"virtual_routes":      {{"metric", numeral("0")}, {"table", numeral("0")}},
	}
}

// userNamed are the map fields, whose keys are chosen by the user.
var userNamed = map[string]bool{"notify": true, "track_scripts": true, "track_interfaces": true, "track_virtual_servers": true, "headers": true, "expected_json": true}

// without returns the fields that differ from the default ones.
func (d defaults) without(o, usual object) object {
	kept := object{}
	for _, f := range o {
		if text, is := f.value.(string); is && !equalValues(text, usual.get(f.name)) {
			f.value = shortened(text)
		}

		inner, nested := f.value.(object)
		switch {
		case nested && userNamed[f.name]:
			entries := object{}
			for _, entry := range inner {
				if value, is := entry.value.(object); is {
					entry.value = d.without(value, d[f.name])
				}
				entries = append(entries, entry)
			}
			f.value = entries
			if len(entries) == 0 {
				continue
			}
		case nested:
			before, exists := usual.get(f.name).(object)
			if exists && equalValues(inner, before) {
				continue
			}
			f.value = d.without(inner, d[f.name])
		case equalValues(f.value, usual.get(f.name)):
			continue
		}

		if list, is := f.value.([]any); is {
			for i, one := range list {
				if request, is := one.(object); is {
					list[i] = d.without(request, d[f.name])
				}
			}
		}
		kept = append(kept, f)
	}
	return kept
}

// shortened writes a duration without its zeros: 1m instead of 1m0s.
func shortened(text string) string {
	if !zeros.MatchString(text) {
		return text
	}
	text = strings.TrimSuffix(text, "0s")
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// zeros matches durations that end in no seconds.
var zeros = regexp.MustCompile(`^([0-9]+h)?[0-9]+m0s$`)

func listOf(texts []string) []any {
	list := make([]any, len(texts))
	for i, one := range texts {
		list[i] = one
	}
	return list
}

func equalValues(a, b any) bool {
	switch a := a.(type) {
	case string:
		b, same := b.(string)
		return same && a == b
	case numeral:
		b, same := b.(numeral)
		return same && a == b
	case bool:
		b, same := b.(bool)
		return same && a == b
	case nil:
		return b == nil
	}
	return b != nil && render(a) == render(b)
}

// isIdentifier reports whether a key needs no quotes.
func isIdentifier(name string) bool {
	isSpecial := func(r rune) bool { return !isLetter(r) && !isDigit(r) && r != '-' && r != '_' }
	return nameLength(name) > 0 && !strings.ContainsFunc(name, isSpecial)
}

// render writes a value on one line.
func render(value any) string {
	switch v := value.(type) {
	case nil:
		return "null"
	case expression:
		return string(v)
	case numeral:
		return string(v)
	case string:
		return quote(v)
	case []any:
		parts := make([]string, len(v))
		for i, one := range v {
			parts[i] = render(one)
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case object:
		if len(v) == 0 {
			return "{}"
		}
		parts := make([]string, len(v))
		for i, f := range v {
			parts[i] = key(f.name) + " = " + render(f.value)
		}
		return "{ " + strings.Join(parts, ", ") + " }"
	}
	return fmt.Sprint(value)
}

func key(name string) string {
	if isIdentifier(name) || strings.HasPrefix(name, "(") {
		return name
	}
	return quote(name)
}

func quote(text string) string {
	outsidePrintableASCII := func(r rune) bool { return r < ' ' || r > '~' }
	if !strings.ContainsAny(text, "\"\\$%") && !strings.ContainsFunc(text, outsidePrintableASCII) {
		return `"` + text + `"`
	}
	return string(hclwrite.TokensForValue(cty.StringVal(text)).Bytes())
}

// width is how long a line may be before an object or list is written over several lines.
const width = 90

// writeFields writes one field per line. Like terraform fmt, it aligns the equals signs of adjacent single-line fields.
func writeFields(b *strings.Builder, o object, indent string) {
	lines := make([]string, len(o)) // "" for a multiline value
	for i, f := range o {
		if text := render(f.value); len(indent)+len(f.name)+3+len(text) <= width {
			lines[i] = text
		} else if _, nested := f.value.(object); !nested && !strings.Contains(text, "\n") {
			if list, is := f.value.([]any); !is || len(list) == 0 {
				lines[i] = text
			}
		}
	}

	for i := 0; i < len(o); {
		end, widest := i, 0
		for ; end < len(o) && lines[end] != ""; end++ {
			widest = max(widest, utf8.RuneCountInString(key(o[end].name)))
		}
		for ; i < end; i++ {
			name := key(o[i].name)
			b.WriteString(indent + name + strings.Repeat(" ", widest-utf8.RuneCountInString(name)) + " = " + lines[i] + "\n")
		}

		if i < len(o) {
			b.WriteString(indent + key(o[i].name) + " = ")
			writeValue(b, o[i].value, indent, width)
			b.WriteString("\n")
			i++
		}
	}
}

func writeValue(b *strings.Builder, value any, indent string, before int) {
	line := render(value)
	if before+len(line) <= width {
		b.WriteString(line)
		return
	}

	switch v := value.(type) {
	case object:
		b.WriteString("{\n")
		writeFields(b, v, indent+"  ")
		b.WriteString(indent + "}")
	case []any:
		b.WriteString("[\n")
		for _, one := range v {
			b.WriteString(indent + "  ")
			writeValue(b, one, indent+"  ", len(indent)+2)
			b.WriteString(",\n")
		}
		b.WriteString(indent + "]")
	default:
		b.WriteString(line)
	}
}
