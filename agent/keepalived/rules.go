package keepalived

import (
	"cmp"
	"net/netip"
	"strconv"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// firstRulePriority is what keepalived gives the first rule of a family that has no priority. Later ones count down.
const firstRulePriority = 16384

// rule is a line of virtual_rules.
type rule struct {
	spec.VirtualRule
	// noTrack is set if the instance does not track the rule's interfaces.
	noTrack bool
	at      *statement
}

func readRules(v *instance, s *statement) {
	for _, one := range s.body {
		if r, ok := readRule(v, one); ok {
			v.rules = append(v.rules, r)
		}
	}
}

// readRule reads a rule as ip(8) writes it.
func readRule(v *instance, s *statement) (r rule, ok bool) {
	const addRule = "add the rule to the host's network configuration"
	r.at = s

	for i := 0; i < len(s.words); i++ {
		word, value := s.words[i], s.word(i+1)
		var err error
		switch word {
		case "inet", "inet6":
			r.Family = map[string]spec.Family{"inet": spec.IPv4, "inet6": spec.IPv6}[word]
			continue
		case "no_track":
			r.noTrack = true
			v.note(s, "no_track: its interface is not tracked")
			continue
		case "from":
			r.From, err = r.network(v, value)
		case "to":
			r.To, err = r.network(v, value)
		case "table", "lookup":
			r.Table, err = tableOf(value)
			if value == "main" {
				r.Table = mainTable
			}
		case "priority", "preference", "order":
			r.Priority, err = strconv.Atoi(value)
		case "fwmark":
			mark, mask, masked := strings.Cut(value, "/")
			r.FirewallMark, err = tableOf(mark)
			if err == nil && masked {
				r.FirewallMask, err = tableOf(mask)
			}
		case "iif", "dev":
			r.InputInterface = value
		case "oif":
			r.OutputInterface = value
		default:
			v.differ(s, "omitted: %q is not supported; %s", word, addRule)
			return r, false
		}

		emptyMark := word == "fwmark" && r.FirewallMark == 0 && r.FirewallMask == 0
		if err != nil || emptyMark {
			v.differ(s, "omitted: %s %s cannot be converted; write it as a number or address, or %s", word, value, addRule)
			return r, false
		}
		i++
	}

	if r.Table == 0 {
		v.differ(s, "omitted: it has no table; %s", addRule)
	}
	return r, r.Table != 0
}

const mainTable = 254

// network reads from or to, which also sets the family.
func (r *rule) network(v *instance, text string) (netip.Prefix, error) {
	if text == "all" || text == "any" || text == "default" {
		return netip.Prefix{}, nil
	}
	p, err := parsePrefix(v, r.at, text)
	if err == nil {
		r.Family = spec.FamilyOf(p.Addr())
	}
	return p.Masked(), err
}

// completeRules fills in keepalived's defaults for the rules of all instances.
func (d *director) completeRules() {
	numbered := map[spec.Family]int{}
	for _, v := range d.instances {
		for _, r := range v.rules {
			r.Family = cmp.Or(r.Family, spec.IPv4)
			if r.Priority == 0 {
				r.Priority = firstRulePriority - numbered[r.Family]
				numbered[r.Family]++
				v.note(r.at, "it has no priority, so it gets %d, as in keepalived", r.Priority)
			}
			if r.From.IsValid() || r.To.IsValid() {
				r.Family = "" // implied
			}
			v.VirtualRules = append(v.VirtualRules, r.VirtualRule)
		}
	}
}
