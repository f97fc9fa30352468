package keepalived

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addressOption describes an option of a virtual address. idle and lost are as in keyword.
type addressOption struct {
	// argument is set if a value follows the option.
	argument   bool
	idle, lost string
}

// addressWords returns the options of a virtual address.
func addressWords() map[string]addressOption {
	return map[string]addressOption{
		"dev":           {argument: true}, // converted
		"label":         {argument: true}, // converted
		"brd":           {argument: true, idle: "the kernel needs no broadcast address"},
		"broadcast":     {argument: true, idle: "the kernel needs no broadcast address"},
		"scope":         {argument: true, lost: "addresses always have the scope global"},
		"peer":          {argument: true, lost: "addresses have no peer here"},
		"no_track":      {},
		"home":          {lost: "it is omitted"},
		"-nodad":        {idle: notNeeded},
		"mngtmpaddr":    {lost: "it is omitted"},
		"noprefixroute": {lost: "the kernel adds the route to the address's network: to prevent that, use the prefix length /32 or /128"},
		"autojoin":      {lost: "it is omitted"},
		"preferred_lft": {argument: true, lost: "it is omitted"},
		"use_vmac":      {lost: "the virtual MAC applies to the whole instance, not to single addresses"},
	}
}

func readAddresses(v *instance, s *statement, excluded bool) {
	for _, one := range s.body {
		if len(v.addresses) > 2*spec.MaxAddresses {
			v.todo(one, "omitted, with all that follow: an instance has at most %d addresses", spec.MaxAddresses)
			return
		}

		p, err := parsePrefix(v, one, one.words[0])
		if err != nil {
			v.todo(one, "keepalived ignores it: %s", err)
			v.misread = one
			continue
		}

		a := address{Prefix: p, excluded: excluded, at: one}
		if why := a.readOptions(v); why != "" {
			v.todo(one, "keepalived ignores the whole address: %s", why)
			continue
		}
		if excluded || v.admits(one, p.Addr()) {
			v.addresses = append(v.addresses, a)
		}
	}
}

// maxLabel is the length of an interface name, in bytes.
const maxLabel = 15

// readOptions reads what follows an address. It returns why keepalived rejects the line, or "".
func (a *address) readOptions(v *instance) string {
	s, options := a.at, addressWords()
	for i := 1; i < len(s.words); i++ {
		word, value := s.words[i], s.word(i+1)
		option, known := options[word]
		isBroadcast := word == "brd" || word == "broadcast"

		switch {
		case !known:
			v.todo(s, "keepalived ignores %q: each address needs its own line", word)
		case option.argument && i+1 == len(s.words):
			return word + " has no value"
		case word == "dev" && a.on != "":
			return "dev appears twice"
		case word == "dev":
			a.on = value
		case word == "label" && len(value) > maxLabel:
			return "its label is too long"
		case word == "label" && a.Addr().Is4():
			a.label = value
		case word == "label":
			v.note(s, "label: IPv6 addresses have none")
		case isBroadcast && !a.takesBroadcast(value):
			return "its broadcast address is invalid"
		case word == "scope" && a.keepsDefaultScope(value):
			v.note(s, "scope: it is the default")
		case word == "no_track":
			a.noTrack = true
		case option.lost != "":
			v.differ(s, "%s: %s", word, option.lost)
		default:
			v.note(s, "%s: %s", word, option.idle)
		}

		if option.argument {
			i++
		}
	}
	return ""
}

func (a *address) keepsDefaultScope(scope string) bool {
	return scope == "global" || scope == "universe" || scope == "0" || a.Addr().Is6()
}

func (a *address) takesBroadcast(text string) bool {
	broadcast, _ := netip.ParseAddr(text)
	valid := broadcast.Is4() || text == "+" || text == "-"
	return a.Addr().Is4() && valid
}

// parsePrefix parses an address with an optional prefix length, which defaults to a single host.
func parsePrefix(to remarkTarget, s *statement, text string) (netip.Prefix, error) {
	host, bits, found := strings.Cut(text, "/")
	a, err := netip.ParseAddr(host)
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("%q is not an IP address", host)
	}
	a = a.Unmap()
	if !found {
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	n, _ := bounds{high: a.BitLen(), resets: true, fallback: a.BitLen()}.read(to, s, bits)
	return netip.PrefixFrom(a, n), nil
}
