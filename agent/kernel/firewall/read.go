package firewall

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
)

// Runner runs a system program and returns its standard output.
type Runner func(ctx context.Context, program string, arguments ...string) ([]byte, error)

// agentTables are the agent's own nftables tables, which are not part of the host's firewall.
var agentTables = []string{"lvs-agent", "lvs-services", "lvs-clients", "lvs-neighbors"}

// Host is the firewall of this host.
type Host struct {
	*Ruleset
	// AgentUntracks reports whether the agent's table exempts invalid packets from connection tracking.
	AgentUntracks bool
	// files is the root file system.
	files fs.FS
	// legacyDefault reports whether the command iptables is iptables-legacy.
	legacyDefault bool
}

// Read reads the rules of this network namespace. It loads no kernel module for a backend that is not in use.
func Read(ctx context.Context, run Runner, depth Depth) (*Host, error) {
	h := &Host{files: os.DirFS("/")}
	tables, err := readLegacy(ctx, run)
	if err != nil {
		return nil, err
	}

	var chains []*nftables.Chain
	chains, h.AgentUntracks, err = listChains()
	if err != nil {
		return nil, err
	}
	more, err := readNftables(ctx, run, chains, depth)
	if err != nil {
		return nil, err
	}
	more, err = withoutDormant(more)
	if err != nil {
		return nil, err
	}
	tables = append(tables, more...)

	if slices.ContainsFunc(tables, func(t *table) bool { return t.manager() == Iptables }) {
		version, _ := run(ctx, "iptables", "--version") // without it, nothing restores rules at boot
		h.legacyDefault = !strings.Contains(string(version), "nf_tables")
	}
	h.Ruleset = newRuleset(tables)
	return h, nil
}

func readLegacy(ctx context.Context, run Runner) (all []*table, _ error) {
	for _, program := range []string{"iptables", "ip6tables"} {
		for _, name := range legacyTables(program) {
			editor := program + "-legacy"
			saved, err := run(ctx, editor+"-save", "-t", name)
			if errors.Is(err, fs.ErrNotExist) { // before iptables 1.8
				editor = program
				saved, err = run(ctx, editor+"-save", "-t", name)
			}
			if err != nil {
				return nil, err
			}
			all = append(all, parseIptables(editor, string(saved))...)
		}
	}
	return all, nil
}

// legacyTables returns the tables of iptables-legacy or ip6tables-legacy that can filter. Only root may read their names.
// Other users get those whose module is loaded.
func legacyTables(program string) []string {
	listed, err := os.ReadFile("/proc/net/" + strings.TrimSuffix(program, "tables") + "_tables_names")
	return slices.DeleteFunc(slices.Sorted(maps.Keys(iptablesPriorities)), func(name string) bool {
		if errors.Is(err, fs.ErrPermission) {
			_, missing := os.Stat("/sys/module/" + strings.TrimSuffix(program, "s") + "_" + name)
			return missing != nil
		}
		return !slices.Contains(strings.Fields(string(listed)), name)
	})
}

// listChains returns the base chains that can filter IP packets, except for the agent's own.
func listChains() (all []*nftables.Chain, agentUntracks bool, _ error) {
	conn := &nftables.Conn{}
	chains, err := conn.ListChains()
	if err != nil {
		if _, missing := os.Stat("/sys/module/nf_tables"); missing != nil {
			return nil, false, nil //nolint:nilerr // this kernel has no nftables
		}
		return nil, false, fmt.Errorf("list nftables chains: %w", err)
	}

	for _, c := range chains {
		switch {
		case c.Hooknum == nil || c.Type == nftables.ChainTypeNAT || familyNames[c.Table.Family] == "":
		case !slices.Contains(agentTables, c.Table.Name):
			all = append(all, c)
		case *c.Hooknum == *nftables.ChainHookInput:
			rules, err := conn.GetRules(c.Table, c)
			if err != nil {
				return nil, false, fmt.Errorf("list the rules of the nftables table %s: %w", c.Table.Name, err)
			}
			agentUntracks = agentUntracks || slices.ContainsFunc(rules, untracks)
		}
	}
	return all, agentUntracks, nil
}

// withoutDormant queries the kernel, because nft 1.0.6 prints garbage for a table's flags.
func withoutDormant(tables []*table) ([]*table, error) {
	if len(tables) == 0 {
		return nil, nil
	}
	listed, err := (&nftables.Conn{}).ListTables()
	if err != nil {
		return nil, fmt.Errorf("list nftables tables: %w", err)
	}

	return slices.DeleteFunc(tables, func(t *table) bool {
		return slices.ContainsFunc(listed, func(l *nftables.Table) bool {
			return l.Flags&nftables.TableFlagDormant != 0 && l.Name == t.name && familyNames[l.Family] == t.family
		})
	}), nil
}

var familyNames = map[nftables.TableFamily]string{
	nftables.TableFamilyIPv4: "ip", nftables.TableFamilyIPv6: "ip6", nftables.TableFamilyINet: "inet",
}

func untracks(r *nftables.Rule) bool {
	return slices.ContainsFunc(r.Exprs, func(e expr.Any) bool {
		_, ok := e.(*expr.Notrack)
		return ok
	})
}

// readNftables reads the base chains with iptables-nft-save where it can, because nft does not show iptables extensions,
// and with nft otherwise.
func readNftables(ctx context.Context, run Runner, chains []*nftables.Chain, depth Depth) (all []*table, _ error) {
	for _, backend := range []struct{ family, program string }{{"ip", "iptables-nft"}, {"ip6", "ip6tables-nft"}} {
		if !slices.ContainsFunc(chains, func(c *nftables.Chain) bool { return familyNames[c.Table.Family] == backend.family }) {
			continue
		}
		if saved, err := run(ctx, backend.program+"-save"); err == nil {
			all = append(all, parseIptables(backend.program, string(saved))...)
		}
	}

	saved := all
	isSaved := func(family, name, chain string) bool {
		return slices.ContainsFunc(saved, func(t *table) bool { return t.family == family && t.name == name && t.chains[chain] != nil })
	}
	needsNft := slices.ContainsFunc(chains, func(c *nftables.Chain) bool {
		return !isSaved(familyNames[c.Table.Family], c.Table.Name, c.Name)
	})
	if !needsNft {
		return all, nil
	}

	native, err := listWithNft(ctx, run, depth)
	for _, t := range native {
		for _, c := range t.chains {
			if isSaved(t.family, t.name, c.name) {
				c.hook = ""
			}
		}
	}
	return append(all, native...), err
}

// FromIptables returns the firewall that an output of iptables-save describes.
func FromIptables(saved string) *Host {
	return &Host{Ruleset: newRuleset(parseIptables("iptables", saved)), files: os.DirFS("/")}
}
