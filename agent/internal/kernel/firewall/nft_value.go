package firewall

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// node is a value in the output of nft --json, where most positions can hold a scalar, a list or an object.
type node struct {
	text   string // a string, number or boolean
	list   []node
	fields map[string]node
}

func (n *node) UnmarshalJSON(data []byte) error {
	switch data[0] {
	case '{':
		return json.Unmarshal(data, &n.fields)
	case '[':
		return json.Unmarshal(data, &n.list)
	case '"':
		return json.Unmarshal(data, &n.text)
	}
	n.text = string(data)
	return nil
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
