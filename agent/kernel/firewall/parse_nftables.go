package firewall

import (
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// namedSet is a set or map whose elements only change with the ruleset.
type namedSet struct {
	list setLister
	// large, if it is not nil, can spare the list.
	large *largeSet
}

// setLister returns the elements of a set. ok is false if those stay unknown.
type setLister func() (elements iter.Seq[node], ok bool)

// setReader returns the set or map that a listing declares.
type setReader func(declaration node) namedSet

// asListed is the setReader of a listing that includes the elements.
func asListed(set node) namedSet {
	return namedSet{list: func() (iter.Seq[node], bool) { return set.get("elem").members(), true }}
}

// parseNftables reads the output of nft --json list ruleset. It calls readSet once for each set that a rule needs.
func parseNftables(listed []byte, readSet setReader) (all []*table, _ error) {
	root, err := parseListing(listed)
	if err != nil {
		return nil, fmt.Errorf("parse the output of nft: %w", err)
	}

	tables := map[[2]string]*nftTable{}
	var rules []node
	for _, item := range root.get("nftables").list {
		kind, v := item.only()
		family := v.get("family").text
		name := v.get("name").text
		t := tables[[2]string{family, v.get("table").text}]

		switch {
		case kind == "table" && slices.Contains([]string{"ip", "ip6", "inet"}, family) && !slices.Contains(agentTables, name):
			t = &nftTable{&table{family: family, name: name, chains: map[string]*chain{}}, map[string]func() namedSet{}}
			tables[[2]string{family, name}] = t
			all = append(all, t.table)
		case t == nil:
		case kind == "chain":
			c := &chain{table: t.table, name: name}
			if v.get("type").text != "nat" {
				c.hook = Hook(v.get("hook").text)
				c.dropsByDefault = v.get("policy").text == "drop"
				c.priority, _ = strconv.Atoi(v.get("prio").text) // only base chains have one
			}
			t.chains[name] = c
		case kind == "set", kind == "map":
			// What such a set lists now may have expired, or been added to, when a packet arrives.
			flags := v.get("flags").words()
			filledAtRunTime := slices.Contains(flags, "dynamic") || slices.Contains(flags, "timeout")
			if !filledAtRunTime {
				t.sets[name] = sync.OnceValue(func() namedSet { return readSet(v) })
			}
		case kind == "rule":
			rules = append(rules, v)
		}
	}

	for _, v := range rules {
		t := tables[[2]string{v.get("family").text, v.get("table").text}]
		if t == nil {
			continue
		}
		if c := t.chains[v.get("chain").text]; c != nil {
			c.rules = append(c.rules, t.rules(v.get("expr").list)...)
		}
	}
	return all, nil
}

// nftTable is a table while it is parsed.
type nftTable struct {
	*table
	// sets has the named sets and maps whose elements only change with the ruleset.
	sets map[string]func() namedSet
}

// rules translates the statements of one rule. Each verdict, also of a verdict map, becomes a rule.
func (t *nftTable) rules(statements []node) (all []rule) {
	var matches []match
	add := func(verdict node, also ...match) {
		r := t.verdict(verdict)
		r.matches = allOf(slices.Concat(matches, also)...)
		all = append(all, r)
	}

	for _, statement := range statements {
		switch kind, v := statement.only(); kind {
		case "counter", "log", "mangle", "ct helper", "ct timeout", "flow":
		case "match":
			matches = append(matches, t.comparison(v.get("left"), v.get("op").text, v.get("right")))
		case "limit", "quota", "meter", "ct count", "set":
			// The update of a set may carry a limit, which some versions of nft omit from their output.
			matches = append(matches, always(maybe))
		case "vmap":
			for _, b := range t.branches(v.get("key"), v.get("data")) {
				add(b.verdict, hasHeaders(v.get("key")), anyOf(b.keys...))
			}
		case "reject":
			add(statement, rejectable(v.get("type").text))
		default:
			add(statement)
		}
	}
	return all
}

// branch is a verdict of a verdict map, with the keys that lead to it.
type branch struct {
	verdict node
	keys    []match
}

// branches groups the elements of a verdict map, so that a large map does not become as many rules.
func (t *nftTable) branches(key, data node) (all []*branch) {
	if large := t.largeSet(data); large != nil {
		if packed := large.branches(key); packed != nil {
			return packed
		}
	}

	elements, complete := t.elements(data)
	if !complete {
		return []*branch{{keys: []match{always(maybe)}}}
	}

	byVerdict := map[[2]string]*branch{}
	for e := range elements {
		if len(e.list) != 2 {
			continue
		}

		kind, v := e.list[1].only()
		id := [2]string{kind, v.get("target").text}
		if byVerdict[id] == nil {
			byVerdict[id] = &branch{verdict: e.list[1]}
			all = append(all, byVerdict[id])
		}
		byVerdict[id].keys = append(byVerdict[id].keys, t.test(key, "==", e.list[0].element()))
	}

	return all
}

// rejectable matches the packets that a type of reject applies to. nft implies this condition.
func rejectable(with string) match {
	switch with {
	case "icmp":
		return family("ip")
	case "icmpv6":
		return family("ip6")
	case "tcp reset":
		return protocol("tcp")
	}
	return always(yes)
}

var nftActions = map[string]action{
	"accept": accept, "drop": drop, "reject": drop, "jump": jump, "goto": goTo, "return": back, "continue": proceed, "notrack": notrack,
}

func (t *nftTable) verdict(statement node) rule {
	kind, v := statement.only()
	action, known := nftActions[kind]
	target := v.get("target").text

	if kind == "reject" && v.get("type").text == "tcp reset" {
		action = reset
	}

	entersChain := action == jump || action == goTo
	targetMissing := entersChain && t.chains[target] == nil
	if !known || targetMissing {
		action = undecidable
	}
	return rule{action: action, target: target}
}

// largeSet returns the large set that a value names, or nil.
func (t *nftTable) largeSet(v node) *largeSet {
	if name, named := strings.CutPrefix(v.text, "@"); named && t.sets[name] != nil {
		return t.sets[name]().large
	}
	return nil
}

// elements returns the members of a set, or a single value. A set whose members are unknown is not complete.
func (t *nftTable) elements(v node) (all iter.Seq[node], complete bool) {
	switch name, named := strings.CutPrefix(v.text, "@"); {
	case named && t.sets[name] != nil:
		return t.sets[name]().list()
	case named:
		return nil, false
	case v.get("set").encoded != nil:
		return v.get("set").members(), !v.get("set").isEmpty() // a rule cannot contain an empty set
	case v.has("set"):
		return slices.Values([]node{v.get("set")}), true
	case v.list != nil:
		return slices.Values(v.list), true
	}
	return slices.Values([]node{v}), true
}

func (t *nftTable) comparison(left node, operator string, right node) match {
	return allOf(hasHeaders(left), t.test(left, operator, right))
}

// test is a comparison for a packet that has the headers which it reads.
func (t *nftTable) test(left node, operator string, right node) match {
	m, ok := flagComparison(left, operator, right)
	if !ok {
		m = t.membership(left, right)
	}

	switch operator {
	case "==", "in":
	case "!=":
		m = not(m)
	default:
		m = always(maybe)
	}
	return m
}

func (t *nftTable) membership(left, right node) match {
	if large := t.largeSet(right); large != nil {
		return large.membership(left)
	}

	elements, complete := t.elements(right)
	if !complete {
		return always(maybe)
	}
	return equalsAny(left, elements)
}

func equalsAny(left node, elements iter.Seq[node]) match {
	var alternatives []match
	for e := range elements {
		alternatives = append(alternatives, equals(left, e.element()))
	}

	if len(alternatives) == 1 {
		return alternatives[0]
	}
	return anyOf(alternatives...)
}

// flagComparison translates a test of TCP flags.
func flagComparison(left node, operator string, right node) (match, bool) {
	isFlags := func(n node) bool { return expressionName(n) == "tcp flags" }
	switch masked := left.get("&").list; {
	case right.words() == nil || strings.HasPrefix(right.text, "@"):
		return nil, false
	case len(masked) == 2 && isFlags(masked[0]):
		return tcpFlags(masked[1].words(), right.words()), true
	case isFlags(left) && operator == "in":
		return not(tcpFlags(right.words(), nil)), true
	case isFlags(left):
		return tcpFlags([]string{"0xff"}, right.words()), true
	}
	return nil, false
}

// expressionName returns an expression as nft writes it, such as "tcp dport", or "" for a compound one.
func expressionName(n node) string {
	switch kind, v := n.only(); kind {
	case "payload":
		return v.get("protocol").text + " " + v.get("field").text
	case "meta", "ct":
		return kind + " " + v.get("key").text
	case "fib":
		flags := slices.DeleteFunc(v.get("flags").words(), func(flag string) bool { return flag == "mark" })
		return strings.Join(slices.Concat([]string{kind}, flags, []string{v.get("result").text}), " ")
	}
	return ""
}

var (
	addressSides = map[string]side{"ip saddr": source, "ip6 saddr": source, "ip daddr": destination, "ip6 daddr": destination}
	portSides    = map[string]side{
		"tcp sport": source, "udp sport": source, "sctp sport": source, "th sport": source,
		"tcp dport": destination, "udp dport": destination, "sctp dport": destination, "th dport": destination,
	}
	protocolFields = []string{"meta l4proto", "ip protocol", "ip6 nexthdr"}

	otherFields = map[string]field{
		"meta nfproto": family, "meta protocol": family,
		"meta iif": inInterface, "meta iifname": inInterface, "meta oif": outInterface, "meta oifname": outInterface,
		"ct state": state, "ct status": connectionStatus, "meta pkttype": castType, "fib daddr type": castType,
		"fib saddr iif oif": reversePath, "fib saddr iif check": reversePath,
	}
)

// nftField returns the field that an expression reads, or nil.
func nftField(expression string) field {
	switch {
	case addressSides[expression] != nil:
		return addressSides[expression].address
	case portSides[expression] != nil:
		return portSides[expression].port
	case slices.Contains(protocolFields, expression):
		return protocol
	}
	return otherFields[expression]
}

func connectionStatus(value string) match {
	if value == "dnat" {
		return always(no) // IPVS does not set it
	}
	return always(maybe)
}

func reversePath(value string) match {
	switch value {
	case "true":
		return symmetric
	case "false", "0":
		return not(symmetric)
	}
	return always(maybe)
}

func equals(left, right node) match {
	if parts, values := left.get("concat").list, right.get("concat").list; parts != nil && len(parts) == len(values) {
		var all []match
		for i := range parts {
			all = append(all, equals(parts[i], values[i]))
		}
		return allOf(all...)
	}

	f := nftField(expressionName(left))
	if value, ok := right.literal(); ok && f != nil {
		return f(value)
	}
	return always(maybe)
}

// hasHeaders matches the packets that have the headers which an expression reads. nft implies this condition.
func hasHeaders(expression node) match {
	var all []match
	for _, part := range slices.Concat(expression.get("concat").list, expression.get("&").list) {
		all = append(all, hasHeaders(part))
	}

	switch header := expression.get("payload", "protocol").text; header {
	case "ip", "ip6":
		all = append(all, family(header))
	case "tcp", "udp", "sctp", "icmp", "icmpv6", "igmp", "udplite", "dccp", "esp", "ah", "gre":
		all = append(all, protocol(header))
	}
	return allOf(all...)
}
