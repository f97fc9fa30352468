package firewall

import (
	"slices"
	"strings"
)

// iptablesPriorities lists the tables that filter.
var iptablesPriorities = map[string]int{"raw": -300, "mangle": -150, "filter": 0, "security": 50}

// parseIptables reads the output of iptables-save. program is the command that edits these tables.
func parseIptables(program, saved string) (all []*table) {
	family := "ip"
	if strings.HasPrefix(program, "ip6") {
		family = "ip6"
	}

	var t *table
	for line := range strings.Lines(saved) {
		words := splitWords(strings.TrimSpace(line))
		switch {
		case strings.HasPrefix(line, "*"):
			t = nil
			if _, filters := iptablesPriorities[words[0][1:]]; filters {
				t = &table{family: family, name: words[0][1:], program: program, chains: map[string]*chain{}}
				all = append(all, t)
			}
		case t == nil || len(words) < 2:
		case line[0] == ':':
			c := &chain{table: t, name: words[0][1:]}
			if words[1] != "-" {
				c.hook = Hook(strings.ToLower(c.name))
				c.priority = iptablesPriorities[t.name]
				c.dropsByDefault = words[1] == "DROP"
			}
			t.chains[c.name] = c
		case words[0] == "-A" && t.chains[words[1]] != nil:
			c := t.chains[words[1]]
			c.rules = append(c.rules, t.iptablesRule(words[2:]))
		}
	}
	return all
}

// splitWords splits a line at spaces outside double quotes. Quoted words keep their quotes, so that none looks like an option.
func splitWords(line string) []string {
	quoted, escaped := false, false
	var words []string
	start := 0
	for i, c := range line + " " {
		switch {
		case escaped:
			escaped = false
		case c == '\\':
			escaped = true
		case c == '"':
			quoted = !quoted
		case c == ' ' && !quoted:
			if i > start {
				words = append(words, line[start:i])
			}
			start = i + 1
		}
	}
	return words
}

func (t *table) iptablesRule(words []string) rule {
	var matches []match
	var r rule
	for len(words) > 0 {
		negated := words[0] == "!" && len(words) > 1
		if negated {
			words = words[1:]
		}

		option := words[0]
		isTarget := option == "-j" || option == "-g"
		if isTarget && len(words) > 1 {
			r.action = t.iptablesAction(words)
			r.target = words[1]
			break
		}

		end := optionEnd(words)
		m := iptablesMatch(option, words[1:end])
		if slices.Equal(words[:end], []string{"-m", "rpfilter"}) {
			m, words = reversePathMatch(words[end:])
		} else {
			words = words[end:]
		}
		if negated {
			m = not(m)
		}
		matches = append(matches, m)
	}

	r.matches = allOf(matches...)
	return r
}

// optionEnd returns the index after the values of the option in words[0].
func optionEnd(words []string) int {
	for i := 1; i < len(words); i++ {
		isCommentText := words[0] == "--comment" && i == 1
		isOption := strings.HasPrefix(words[i], "-") && !isCommentText
		if isOption || words[i] == "!" {
			return i
		}
	}
	return len(words)
}

var iptablesFields = map[string]field{
	"-p": protocol, "-i": inInterface, "-o": outInterface,
	"-s": side(source).address, "--src-range": side(source).address,
	"-d": side(destination).address, "--dst-range": side(destination).address,
	"--sport": side(source).port, "--sports": side(source).port,
	"--dport": side(destination).port, "--dports": side(destination).port,
	"--ctstate": state, "--state": state, "--dst-type": castType, "--pkt-type": castType,
}

// transparentModules match nothing by themselves: their options decide.
var transparentModules = []string{"tcp", "udp", "sctp", "multiport", "conntrack", "state", "addrtype", "pkttype", "iprange", "comment"}

func iptablesMatch(option string, values []string) match {
	switch f := iptablesFields[option]; {
	case f != nil && len(values) == 1:
		var alternatives []match
		for value := range strings.SplitSeq(values[0], ",") {
			alternatives = append(alternatives, f(value))
		}
		return anyOf(alternatives...)
	case option == "--tcp-flags" && len(values) == 2:
		return tcpFlags(strings.Split(values[0], ","), strings.Split(values[1], ","))
	case option == "--comment", option == "-m" && len(values) == 1 && slices.Contains(transparentModules, values[0]):
		return always(yes)
	}
	return always(maybe)
}

// reversePathMatch translates the options of the rpfilter module, and returns the words after them.
func reversePathMatch(words []string) (m match, rest []string) {
	end := 0
	for end < len(words) && strings.HasPrefix(words[end], "--") {
		end++
	}

	m = symmetric
	if slices.Contains(words[:end], "--loose") {
		m = always(yes)
	}
	if slices.Contains(words[:end], "--invert") {
		m = not(m)
	}
	return m, words[end:]
}

// iptablesAction translates the words from -j or -g on.
func (t *table) iptablesAction(words []string) action {
	if t.chains[words[1]] != nil {
		if words[0] == "-g" {
			return goTo
		}
		return jump
	}

	switch words[1] {
	case "ACCEPT":
		return accept
	case "DROP", "REJECT":
		if slices.Contains(words, "tcp-reset") {
			return reset
		}
		return drop
	case "RETURN":
		return back
	case "NOTRACK":
		return notrack
	case "CT":
		if slices.Contains(words, "--notrack") {
			return notrack
		}
		return proceed
	case "LOG", "NFLOG", "MARK", "CONNMARK", "TCPMSS", "DSCP", "TOS", "TTL", "HL", "SET", "TRACE", "CHECKSUM", "AUDIT":
		return proceed
	}
	return undecidable
}
