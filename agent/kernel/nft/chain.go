package nft

import (
	"maps"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/google/nftables/userdata"
)

// Chain is a chain with its rules. With a Hook, it accepts by default.
type Chain struct {
	Type     nftables.ChainType
	Hook     *nftables.ChainHook
	Priority nftables.ChainPriority
	Rules    []Rule
}

// Chains has those of a table by name.
type Chains map[string]Chain

// Rule is recognized by its comment, which has to change whenever the expressions do.
type Rule struct {
	Comment     string
	Expressions []expr.Any
}

// HasRulesOf compares the comments.
func (c Chain) HasRulesOf(other Chain) bool {
	return slices.EqualFunc(c.Rules, other.Rules, func(a, b Rule) bool { return a.Comment == b.Comment })
}

func (c Chain) isAttachedLike(actual *nftables.Chain) bool {
	if c.Hook == nil || actual.Hooknum == nil {
		return c.Hook == nil && actual.Hooknum == nil
	}
	return *actual.Hooknum == *c.Hook && *actual.Priority == c.Priority && *actual.Policy == nftables.ChainPolicyAccept
}

// Queue creates the chains, or replaces their rules. All chains precede the rules, which may jump to them.
func (all Chains) Queue(conn *nftables.Conn, table *nftables.Table) {
	names := slices.Sorted(maps.Keys(all))
	for _, name := range names {
		c := all[name]
		conn.FlushChain(conn.AddChain(&nftables.Chain{Table: table, Name: name, Type: c.Type, Hooknum: c.Hook, Priority: &c.Priority}))
	}

	for _, name := range names {
		for _, r := range all[name].Rules {
			rule := &nftables.Rule{Table: table, Chain: &nftables.Chain{Name: name}, Exprs: r.Expressions}
			if r.Comment != "" {
				rule.UserData = userdata.AppendString(nil, userdata.TypeComment, r.Comment)
			}
			conn.AddRule(rule)
		}
	}
}

// ReadChains returns the chains of a table with only the comments of their rules, or nil if a hook or a policy is not the wanted one.
func (c *Conn) ReadChains(t Table, want Chains) (found Chains, err error) {
	err = c.Do(func(conn *nftables.Conn) error {
		all, err := conn.ListChainsOfTableFamily(t.Family)
		all = slices.DeleteFunc(all, func(is *nftables.Chain) bool { return is.Table.Name != t.Name })
		isMisplaced := func(is *nftables.Chain) bool { return !want[is.Name].isAttachedLike(is) }
		if err != nil || slices.ContainsFunc(all, isMisplaced) {
			return err
		}

		found = Chains{}
		for _, is := range all {
			var chain Chain
			rules, _ := conn.GetRules(t.Ref(), is) // a chain that the library cannot decode is not ours, and counts as empty
			for _, r := range rules {
				comment, _ := userdata.GetString(r.UserData, userdata.TypeComment)
				chain.Rules = append(chain.Rules, Rule{Comment: comment})
			}
			found[is.Name] = chain
		}
		return nil
	})
	return found, err
}

// HasChains reports whether a table has exactly these chains.
func (c *Conn) HasChains(t Table, want Chains) (bool, error) {
	found, err := c.ReadChains(t, want)
	return found != nil && maps.EqualFunc(found, want, Chain.HasRulesOf), err
}
