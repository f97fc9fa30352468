package firewall

import (
	"context"
	"slices"

	"github.com/google/nftables"
)

// listWithNft reads the nftables tables of the IP families with nft.
//
// The netdev table of a drain has up to a million elements, and changes every second. nft would fetch them even for the
// ruleset of another family, and start over after each change. So next to a netdev table, each table is listed by itself.
func listWithNft(ctx context.Context, run Runner) (all []*table, _ error) {
	list := func(what ...string) ([]*table, error) {
		listed, err := run(ctx, "nft", append([]string{"--json", "list"}, what...)...)
		if err != nil {
			return nil, err
		}
		return parseNftables(listed)
	}

	tables, _ := (&nftables.Conn{}).ListTables() // nft reports the reason
	if !slices.ContainsFunc(tables, func(t *nftables.Table) bool { return t.Family == nftables.TableFamilyNetdev }) {
		return list("ruleset")
	}

	for _, t := range tables {
		if familyNames[t.Family] == "" {
			continue
		}

		one, err := list("table", familyNames[t.Family], t.Name)
		if err != nil {
			return list("ruleset") // the table is gone, or nft's syntax cannot express its name
		}
		all = append(all, one...)
	}
	return all, nil
}
