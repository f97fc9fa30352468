package firewall

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// truth is a value of three-valued logic: min is "and", and max is "or".
type truth int

const (
	no truth = iota
	maybe
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

// match is a condition of a rule. Both rule languages are translated into these.
type match func(*Packet) truth

func always(t truth) match { return func(*Packet) truth { return t } }

func not(m match) match { return func(p *Packet) truth { return yes - m(p) } }

func allOf(matches ...match) match {
	return func(p *Packet) truth {
		result := yes
		for _, m := range matches {
			result = min(result, m(p))
			if result == no {
				break
			}
		}
		return result
	}
}

func anyOf(matches ...match) match {
	return func(p *Packet) truth {
		result := no
		for _, m := range matches {
			result = max(result, m(p))
			if result == yes {
				break
			}
		}
		return result
	}
}

// A field translates a value, as either rule language writes it, into the match for that value.
type field func(value string) match

func family(value string) match {
	return func(p *Packet) truth { return truthOf(p.ipv6() == (value == "ipv6" || value == "ip6")) }
}

func protocol(value string) match {
	return func(p *Packet) truth {
		if value == "carp" { // the name of VRRP in some versions of /etc/protocols
			return truthOf(p.Protocol == VRRP)
		}
		return truthOf(value == p.Protocol.String() || value == strconv.Itoa(int(p.Protocol)) || value == "all")
	}
}

func state(value string) match {
	return func(p *Packet) truth { return truthOf(strings.EqualFold(value, string(p.State))) }
}

// castType matches address types and packet types.
func castType(value string) match {
	return func(p *Packet) truth {
		multicast := p.To.Addresses.Addr().IsMulticast()
		switch strings.ToLower(value) {
		case "multicast":
			return truthOf(multicast)
		case "local":
			return truthOf(!multicast && p.Path == Input)
		case "broadcast", "anycast":
			return no
		}
		return maybe
	}
}

func inInterface(value string) match {
	return func(p *Packet) truth { return interfaceMatches(value, p.In) }
}

func outInterface(value string) match {
	return func(p *Packet) truth { return interfaceMatches(value, p.Out) }
}

func interfaceMatches(pattern, name string) truth {
	if prefix := strings.TrimRight(pattern, "*+"); prefix != pattern {
		return truthOf(strings.HasPrefix(name, prefix))
	}
	return truthOf(pattern == name)
}

// side selects an end of a packet.
type side func(*Packet) *Endpoint

func source(p *Packet) *Endpoint      { return &p.From }
func destination(p *Packet) *Endpoint { return &p.To }

// address matches ADDRESS, ADDRESS/BITS or FIRST-LAST.
func (end side) address(value string) match {
	first, last, ok := addressRange(value)
	if !ok {
		return always(maybe)
	}

	return func(p *Packet) truth { return end.hasAddressIn(p, first, last) }
}

func (end side) hasAddressIn(p *Packet, first, last netip.Addr) truth {
	e := end(p)
	low := e.Addresses.Masked().Addr()
	high := lastAddress(e.Addresses)
	switch {
	case last.Less(low) || high.Less(first):
		return no
	case slices.ContainsFunc(e.Except, func(x netip.Prefix) bool { return x.Contains(first) && x.Contains(last) }):
		return no
	case !low.Less(first) && !last.Less(high):
		return yes
	}
	return maybe
}

func addressRange(value string) (first, last netip.Addr, ok bool) {
	if prefix, err := netip.ParsePrefix(value); err == nil {
		return prefix.Masked().Addr(), lastAddress(prefix), true
	}

	from, to, isRange := strings.Cut(value, "-")
	if !isRange {
		to = from
	}
	first, errFirst := netip.ParseAddr(from)
	last, errLast := netip.ParseAddr(to)
	return first, last, errFirst == nil && errLast == nil
}

func lastAddress(p netip.Prefix) netip.Addr {
	bytes := p.Addr().AsSlice()
	for bit := p.Bits(); bit < len(bytes)*8; bit++ {
		bytes[bit/8] |= 0x80 >> (bit % 8)
	}
	last, _ := netip.AddrFromSlice(bytes)
	return last
}

// ephemeral is the part of the ephemeral port range that all common systems use.
var ephemeral = Ports{49152, 60999}

// port matches PORT, FIRST-LAST or FIRST:LAST.
func (end side) port(value string) match {
	from, to, isRange := strings.Cut(strings.Replace(value, ":", "-", 1), "-")
	if !isRange {
		to = from
	}
	first, errFirst := strconv.Atoi(from)
	last, errLast := strconv.Atoi(to)
	if errFirst != nil || errLast != nil {
		return always(maybe)
	}

	return func(p *Packet) truth { return end.hasPortIn(p, first, last) }
}

func (end side) hasPortIn(p *Packet, first, last int) truth {
	ports := end(p).Ports
	if ports == (Ports{}) {
		ports = ephemeral
	}

	switch low, high := int(ports.First), int(ports.Last); {
	case p.Protocol == VRRP || last < low || high < first:
		return no
	case first <= low && high <= last:
		return yes
	}
	return maybe
}

// parseFlags combines the names of TCP flags.
func parseFlags(names []string) (all Flags, ok bool) {
	for _, name := range names {
		flag, known := flagNames[strings.ToLower(name)]
		if number, err := strconv.ParseUint(name, 0, 8); err == nil {
			flag, known = Flags(number), true
		}
		if !known {
			return 0, false
		}
		all |= flag
	}
	return all, true
}

// tcpFlags matches if, of the flags in mask, exactly those in set are set.
func tcpFlags(mask, set []string) match {
	examined, okMask := parseFlags(mask)
	want, okSet := parseFlags(set)
	if !okMask || !okSet {
		return always(maybe)
	}
	return func(p *Packet) truth { return truthOf(p.Flags&examined == want) }
}

// symmetric matches if a strict reverse-path filter passes the packet.
func symmetric(p *Packet) truth { return truthOf(!p.Asymmetric) }
