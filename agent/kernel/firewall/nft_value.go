package firewall

import (
	"bytes"
	"encoding/json/jsontext"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// node is a value in the output of nft --json, where most positions can hold a scalar, a list or an object.
type node struct {
	text   string // a string, number or boolean
	list   []node
	fields map[string]node
	// encoded replaces list for the elements of a set. There may be very many, and a node is far larger than its JSON.
	encoded jsontext.Value
}

func parseListing(listed []byte) (node, error) { return decodeNode(newDecoder(listed)) }

func newDecoder(encoded []byte) *jsontext.Decoder {
	return jsontext.NewDecoder(bytes.NewBuffer(encoded), jsontext.AllowInvalidUTF8(true), jsontext.AllowDuplicateNames(true))
}

func decodeNode(d *jsontext.Decoder) (n node, _ error) {
	token, err := d.ReadToken()
	if err != nil {
		return node{}, err
	}

	switch token.Kind() {
	case '{':
		n.fields = map[string]node{}
		for d.PeekKind() != '}' {
			key, value, err := decodeField(d)
			if err != nil {
				return node{}, err
			}
			n.fields[key] = value
		}
	case '[':
		n.list = []node{}
		for d.PeekKind() != ']' {
			item, err := decodeNode(d)
			if err != nil {
				return node{}, err
			}
			n.list = append(n.list, item)
		}
	default:
		return node{text: token.String()}, nil
	}

	_, err = d.ReadToken() // the closing bracket
	return n, err
}

func decodeField(d *jsontext.Decoder) (key string, value node, _ error) {
	token, err := d.ReadToken()
	if err != nil {
		return "", node{}, err
	}
	key = token.String()

	if hasElements := (key == "set" || key == "elem") && d.PeekKind() == '['; hasElements {
		encoded, err := d.ReadValue()
		return key, node{encoded: encoded.Clone()}, err
	}
	value, err = decodeNode(d)
	return key, value, err
}

// members decodes the elements of a set one at a time.
func (n node) members() iter.Seq[node] {
	return func(yield func(node) bool) {
		d := newDecoder(n.encoded)
		if _, err := d.ReadToken(); err != nil {
			return // nft omits the elements of an empty set
		}
		for d.PeekKind() != ']' {
			if member, err := decodeNode(d); err != nil || !yield(member) { // decodeField has validated them
				return
			}
		}
	}
}

// isEmpty reports whether a set has no members.
func (n node) isEmpty() bool {
	for range n.members() {
		return false
	}
	return true
}

// get returns the value at a path of keys, or the zero node.
func (n node) get(path ...string) node {
	for _, key := range path {
		n = n.fields[key]
	}
	return n
}

func (n node) has(key string) bool {
	_, ok := n.fields[key]
	return ok
}

// only returns the key and value of an object with one field, which is how nft tags statements and expressions.
func (n node) only() (string, node) {
	for key, value := range n.fields {
		return key, value
	}
	return "", node{}
}

// words flattens a scalar, a list, or an expression such as "fin | syn".
func (n node) words() (all []string) {
	if n.text != "" {
		return []string{n.text}
	}
	for _, item := range slices.Concat(n.list, n.get("|").list) {
		all = append(all, item.words()...)
	}
	return all
}

// literal returns a scalar, prefix or range in the form that a field takes.
func (n node) literal() (string, bool) {
	switch key, v := n.only(); key {
	case "prefix":
		return fmt.Sprintf("%s/%s", v.get("addr").text, v.get("len").text), true
	case "range":
		return strings.Join(v.words(), "-"), true
	}
	return n.text, n.text != ""
}

// element strips the counters, comment and timeout from an element of a set.
func (n node) element() node {
	if n.has("elem") {
		return n.get("elem", "val")
	}
	return n
}
