package firewall

import (
	"context"
	"iter"
	"slices"
	"sync"
)

// Depth is which sets a read lists with nft. It changes the cost, and no result.
type Depth int

const (
	// AllSets suits a command that runs once.
	AllSets Depth = iota
	// SmallSets gets what it needs of large sets, such as blocklists, from the kernel, for a daemon that reads again after every
	// change. Its rules look up addresses, so evaluate them in the network namespace where they were read.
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
		readSet = func(declaration node) namedSet {
			if depth == SmallSets && !slices.Contains(small, idOf(declaration)) {
				return newLargeSet(ctx, run, declaration)
			}
			return namedSet{list: sync.OnceValues(func() (iter.Seq[node], bool) { return listSet(ctx, run, declaration) })}
		}
	}

	listed, err := run(ctx, "nft", arguments...)
	if err != nil {
		return nil, err
	}
	return parseNftables(listed, readSet)
}

func idOf(declaration node) setID {
	id := setID{table: declaration.get("table").text, name: declaration.get("name").text}
	for family, name := range familyNames {
		if name == declaration.get("family").text {
			id.family = family
		}
	}
	return id
}

// listSet lists the elements of a set or map. That fails if it is gone, or if nft's syntax cannot express its name.
func listSet(ctx context.Context, run Runner, declaration node) (elements iter.Seq[node], ok bool) {
	kind := "set"
	if declaration.has("map") {
		kind = "map"
	}

	// nft parses its arguments as commands, so a name must not be able to add one.
	family, table, name := declaration.get("family").text, declaration.get("table").text, declaration.get("name").text
	if !nftIdentifier.MatchString(table) || !nftIdentifier.MatchString(name) {
		return nil, false
	}

	listed, err := run(ctx, "nft", "--json", "list", kind, family, table, name)
	if err != nil {
		return nil, false
	}

	root, _ := parseListing(listed) // an invalid listing has no items
	for _, item := range root.get("nftables").list {
		if item.has(kind) {
			return item.get(kind, "elem").members(), true
		}
	}
	return nil, false
}
