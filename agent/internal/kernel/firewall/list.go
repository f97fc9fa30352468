package firewall

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
)

// Depth is how much of the nftables sets a read includes. A set that was not read may match any packet, so it never
// makes a drop certain.
type Depth int

const (
	// AllSets suits a command that runs once.
	AllSets Depth = iota
	// SmallSets omits large sets, such as blocklists, for a daemon that reads again after every change.
	SmallSets
)

// listWithNft reads the nftables tables of the IP families with nft.
//
// A full listing fetches the elements of every set, even those of a drain's netdev table, which has up to a million. So if
// the sets are large, it lists the rules without them, and then only the sets that it needs.
func listWithNft(ctx context.Context, run Runner, depth Depth) ([]*table, error) {
	small, allSmall, err := smallSets(ctx)
	if err != nil {
		return nil, err
	}

	arguments, readSet := []string{"--json", "list", "ruleset"}, asListed
	if !allSmall {
		arguments = slices.Insert(arguments, 0, "--terse")
		readSet = func(declaration node) (node, bool) {
			if depth == SmallSets && !isAmong(small, declaration) {
				return node{}, false
			}
			return listSet(ctx, run, declaration)
		}
	}

	listed, err := run(ctx, "nft", arguments...)
	if err != nil {
		return nil, err
	}
	if depth == SmallSets {
		listed = withoutLargeLiterals(listed)
	}
	return parseNftables(listed, readSet)
}

func isAmong(sets []setID, declaration node) bool {
	return slices.ContainsFunc(sets, func(s setID) bool {
		inTable := familyNames[s.family] == declaration.get("family").text && s.table == declaration.get("table").text
		return inTable && s.name == declaration.get("name").text
	})
}

// listSet lists a set or map with its elements. That fails if it is gone, or if nft's syntax cannot express its name.
func listSet(ctx context.Context, run Runner, declaration node) (set node, ok bool) {
	kind := "set"
	if declaration.has("map") {
		kind = "map"
	}

	// nft parses its arguments as commands, so a name must not be able to add one.
	family, table, name := declaration.get("family").text, declaration.get("table").text, declaration.get("name").text
	if !nftIdentifier.MatchString(table) || !nftIdentifier.MatchString(name) {
		return node{}, false
	}

	listed, err := run(ctx, "nft", "--json", "list", kind, family, table, name)
	var root node
	if err != nil || json.Unmarshal(listed, &root) != nil {
		return node{}, false
	}
	for _, item := range root.get("nftables").list {
		if item.has(kind) {
			return item.get(kind), true
		}
	}
	return node{}, false
}

const (
	// maxLiteralBytes is the size of about 1,000 prefixes in a listing.
	maxLiteralBytes = 48 << 10
	// unreadLiteral is the key that replaces "set" in a literal whose elements were omitted.
	unreadLiteral = "unread"
)

// withoutLargeLiterals removes the elements of large sets that are written into a rule, as in "ip saddr { … } drop".
// Even a terse listing has those. It leaves invalid JSON to the parser.
func withoutLargeLiterals(listed []byte) []byte {
	if len(listed) <= maxLiteralBytes {
		return listed
	}

	var shortened []byte
	var copied int64
	decoder := jsontext.NewDecoder(bytes.NewBuffer(listed), jsontext.AllowInvalidUTF8(true))
	for {
		token, err := decoder.ReadToken()
		if err != nil {
			return append(shortened, listed[copied:]...)
		}

		container, position := decoder.StackIndex(decoder.StackDepth())
		isKey := container == '{' && position%2 == 1
		if !isKey || token.String() != "set" || decoder.PeekKind() != '[' {
			continue
		}

		start := decoder.InputOffset() - int64(len(`"set"`))
		if decoder.SkipValue() == nil && decoder.InputOffset()-start > maxLiteralBytes {
			shortened = append(shortened, listed[copied:start]...)
			shortened = append(shortened, `"`+unreadLiteral+`": true`...)
			copied = decoder.InputOffset()
		}
	}
}
