package ruleset

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

// objects is the contents of a client table, or a part of it. Chains and sets are keyed by name.
type objects struct {
	chains  nft.Chains
	sets    map[string]nftables.Set
	members map[member]bool
}

// member is an element of a set or, with a target chain, of a verdict map.
type member struct{ set, key, target string }

func newObjects() objects {
	return objects{nft.Chains{}, map[string]nftables.Set{}, map[member]bool{}}
}

func (o objects) isEmpty() bool { return len(o.chains)+len(o.sets)+len(o.members) == 0 }

func (o objects) addRule(chain, comment string, parts ...[]expr.Any) {
	c := o.chains[chain]
	c.Rules = append(c.Rules, nft.Rule{Comment: comment, Expressions: slices.Concat(parts...)})
	o.chains[chain] = c
}

// difference is what has to be written and removed. A chain is always written with all of its rules.
type difference struct{ written, removed objects }

func (d difference) isEmpty() bool { return d.written.isEmpty() && d.removed.isEmpty() }

func differenceOf(is, want objects) difference {
	d := difference{
		written: objects{maps.Clone(want.chains), onlyIn(want.sets, is.sets), onlyIn(want.members, is.members)},
		removed: objects{onlyIn(is.chains, want.chains), onlyIn(is.sets, want.sets), onlyIn(is.members, want.members)},
	}
	maps.DeleteFunc(d.written.chains, func(name string, c nft.Chain) bool { return c.HasRulesOf(is.chains[name]) })
	return d
}

func onlyIn[K comparable, V any](a, b map[K]V) map[K]V {
	rest := map[K]V{}
	for key, value := range a {
		if _, shared := b[key]; !shared {
			rest[key] = value
		}
	}
	return rest
}

// changesTo compares two policies without building the objects that they obviously share.
func (p policy) changesTo(next policy, f family) difference {
	is, want := p.shared(f), next.shared(f)
	for _, gone := range onlyIn(p.filters, next.filters) {
		gone.addTo(is, f, nil) // the elements are removed with their sets
	}

	for chain, now := range next.filters {
		switch was := p.filters[chain]; was {
		case now:
		case nil:
			now.addTo(want, f, now.service.Clients.Allow)
		default:
			before, after := trimCommon(was.service.Clients.Allow, now.service.Clients.Allow)
			was.addTo(is, f, before)
			now.addTo(want, f, after)
		}
	}
	return differenceOf(is, want)
}

// trimCommon removes the common beginning and end of two lists without duplicates.
func trimCommon(a, b []netip.Prefix) (_, _ []netip.Prefix) {
	for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for len(a) > 0 && len(b) > 0 && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	return a, b
}

// affected returns the sorted virtual servers whose filters a difference concerns.
func (p policy) affected(d difference) (names []string) {
	owners := map[string]bool{}
	note := func(object string) {
		owner, _, _ := strings.Cut(object, "-")
		owners[owner] = true
	}
	for _, o := range []objects{d.written, d.removed} {
		for name := range o.chains {
			note(name)
		}
		for m := range o.members {
			note(cmp.Or(m.target, m.set))
		}
	}

	sharedChainDiffers := owners[dispatchChain] || owners["input"] || owners["output"]
	for chain, f := range p.filters {
		if owners[chain] || sharedChainDiffers {
			names = append(names, f.name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
