package spec

import (
	"cmp"
	"fmt"
	"math"
	"net/netip"
)

// VirtualRule is a policy routing rule that a director has while it is active.
type VirtualRule struct {
	Priority        int          `json:"priority" minimum:"1" maximum:"4294967295" doc:"rules are evaluated in ascending order; the rule for the main table has 32766"`
	Table           int          `json:"table" minimum:"1" maximum:"4294967295" doc:"routing table for matching packets; the main table is 254"`
	Family          Family       `json:"family,omitempty" enum:"ipv4,ipv6" required:"false" doc:"defaults to the family of from or to, or else to that of the instance"`
	From            netip.Prefix `json:"from,omitzero" doc:"source network"`
	To              netip.Prefix `json:"to,omitzero" doc:"destination network"`
	FirewallMark    int          `json:"firewall_mark,omitzero" minimum:"0" maximum:"4294967295" doc:"firewall mark of the packet"`
	FirewallMask    int          `json:"firewall_mask,omitzero" minimum:"0" maximum:"4294967295" doc:"bits of the mark that are compared; defaults to all"`
	InputInterface  string       `json:"input_interface,omitempty" doc:"interface that the packet arrived on; lo matches the host's own packets"`
	OutputInterface string       `json:"output_interface,omitempty" doc:"interface that the sending socket is bound to"`
}

// Rules returns the virtual rules in the form in which the kernel lists them.
func (v *VRRPInstance) Rules() (rules []VirtualRule) {
	for _, r := range v.VirtualRules {
		r.Family = cmp.Or(r.Family, v.Family())
		for _, p := range []*netip.Prefix{&r.From, &r.To} {
			if p.IsValid() {
				r.Family = FamilyOf(p.Addr())
			}
			if p.Bits() == 0 {
				*p = netip.Prefix{}
			}
		}
		if r.FirewallMark != 0 {
			r.FirewallMask = cmp.Or(r.FirewallMask, math.MaxUint32)
		}
		rules = append(rules, r)
	}
	return rules
}

func (v *VRRPInstance) validateRules(errs *FieldErrors) {
	rules := v.Rules()
	seen := map[VirtualRule]bool{}
	for i, r := range v.VirtualRules {
		at := fmt.Sprintf("/virtual_rules/%d", i)
		r.validate(errs, at)
		if seen[rules[i]] {
			errs.add(at, "the rule is listed twice: remove one")
		}
		seen[rules[i]] = true
	}
}

func (r VirtualRule) validate(errs *FieldErrors, at string) {
	errs.within(at+"/priority", r.Priority, 1, math.MaxUint32)
	errs.within(at+"/table", r.Table, 1, math.MaxUint32)
	errs.within(at+"/firewall_mark", r.FirewallMark, 0, math.MaxUint32)
	errs.within(at+"/firewall_mask", r.FirewallMask, 0, math.MaxUint32)
	if r.Family != "" {
		errs.oneOf(at+"/family", string(r.Family), []string{string(IPv4), string(IPv6)})
	}

	// The first of family, from and to that is set determines the family of the others.
	family := r.Family
	network := func(at string, p netip.Prefix) {
		if !p.IsValid() {
			return
		}
		family = cmp.Or(family, FamilyOf(p.Addr()))
		switch {
		case p.Addr().Is4In6():
			errs.add(at, "%s is an IPv4-mapped address: write it as IPv4", p)
		case p != p.Masked():
			errs.add(at, "%s has host bits set: write %s", p, p.Masked())
		case FamilyOf(p.Addr()) != family:
			errs.add(at, "%s is not %s, like the rest of the rule: use one rule for each family", p, family)
		}
	}
	network(at+"/from", r.From)
	network(at+"/to", r.To)

	if r.InputInterface != "" {
		errs.interfaceName(at+"/input_interface", r.InputInterface)
	}
	if r.OutputInterface != "" {
		errs.interfaceName(at+"/output_interface", r.OutputInterface)
	}
}
