package link

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// EnsureRule adds a policy rule if it is missing, and reports whether it was.
func (k *Kernel) EnsureRule(r spec.VirtualRule) (written bool, err error) {
	err = k.netlink.handle.RuleAdd(kernelRule(r))
	if err != nil && !errors.Is(err, unix.EEXIST) {
		return false, fmt.Errorf("add the rule with priority %d: %w", r.Priority, err)
	}
	return err == nil, nil
}

// RemoveRules removes our policy rules. It ignores missing ones.
func (k *Kernel) RemoveRules(rules []spec.VirtualRule) error {
	if len(rules) == 0 {
		return nil
	}
	return k.removeRules(func(r spec.VirtualRule) bool { return slices.Contains(rules, r) })
}

// RetainRules removes all of our policy rules that are not listed.
func (k *Kernel) RetainRules(rules []spec.VirtualRule) error {
	return k.removeRules(func(r spec.VirtualRule) bool { return !slices.Contains(rules, r) })
}

// removeRules removes those of our rules that are unwanted. The kernel deletes the first rule that has the given
// selectors, even if it has more. Such a rule is restored afterward.
func (k *Kernel) removeRules(unwanted func(spec.VirtualRule) bool) error {
	before, err := k.netlink.rules()
	if err != nil || !slices.ContainsFunc(before, unwanted) {
		return err
	}

	listed := before
	for range before {
		i := slices.IndexFunc(listed, unwanted)
		if i < 0 {
			break
		}

		err = k.netlink.handle.RuleDel(kernelRule(listed[i]))
		if err != nil && !errors.Is(err, unix.ENOENT) {
			err = fmt.Errorf("remove the rule with priority %d: %w", listed[i].Priority, err)
			break
		}

		listed, err = k.netlink.rules()
		if err != nil {
			break
		}
	}

	removedByMistake := slices.DeleteFunc(before, func(r spec.VirtualRule) bool {
		return unwanted(r) || slices.Contains(listed, r)
	})
	for _, r := range removedByMistake {
		_, errRestore := k.EnsureRule(r)
		err = errors.Join(err, errRestore)
	}
	return err
}

// rules returns our policy rules.
func (d kernelDevice) rules() (ours []spec.VirtualRule, _ error) {
	all, err := retryInterrupted(func() ([]netlink.Rule, error) { return d.handle.RuleList(netlink.FAMILY_ALL) })
	if errors.Is(err, unix.EOPNOTSUPP) {
		return nil, nil // the kernel has no policy routing
	}
	if err != nil {
		return nil, fmt.Errorf("list the policy rules: %w", err)
	}

	for _, r := range all {
		if r.Protocol == protocolMark {
			ours = append(ours, observedRule(r))
		}
	}
	return ours, nil
}

func kernelRule(r spec.VirtualRule) *netlink.Rule {
	rule := netlink.NewRule()
	rule.Protocol = protocolMark
	rule.Priority = r.Priority
	rule.Table = r.Table
	rule.Family = netlink.FAMILY_V4
	if r.Family == spec.IPv6 {
		rule.Family = netlink.FAMILY_V6
	}

	rule.Src, rule.Dst = ruleNetwork(r.From), ruleNetwork(r.To)
	rule.IifName, rule.OifName = r.InputInterface, r.OutputInterface
	if r.FirewallMask != 0 {
		rule.Mark, rule.Mask = uint32(r.FirewallMark), new(uint32(r.FirewallMask))
	}
	return rule
}

func observedRule(rule netlink.Rule) spec.VirtualRule {
	r := spec.VirtualRule{
		Priority:        rule.Priority,
		Table:           rule.Table,
		Family:          spec.IPv4,
		From:            rulePrefix(rule.Src),
		To:              rulePrefix(rule.Dst),
		FirewallMark:    int(rule.Mark),
		InputInterface:  rule.IifName,
		OutputInterface: rule.OifName,
	}
	if rule.Family == netlink.FAMILY_V6 {
		r.Family = spec.IPv6
	}
	if rule.Mask != nil {
		r.FirewallMask = int(*rule.Mask)
	}
	return r
}

func ruleNetwork(p netip.Prefix) *net.IPNet {
	if !p.IsValid() {
		return nil
	}
	return &net.IPNet{IP: p.Addr().AsSlice(), Mask: net.CIDRMask(p.Bits(), p.Addr().BitLen())}
}

func rulePrefix(n *net.IPNet) netip.Prefix {
	if n == nil {
		return netip.Prefix{}
	}
	ip, _ := netip.AddrFromSlice(n.IP)
	bits, _ := n.Mask.Size()
	return netip.PrefixFrom(ip, bits)
}
