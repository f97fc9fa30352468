package differentialtest

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// configuration is a generated keepalived.conf.
type configuration struct {
	// balances is set if it has virtual servers. Otherwise it has VRRP instances. keepalived dumps the two from
	// separate processes, whose output would be interleaved.
	balances bool
	seed     uint64
	lines    []line
	// members has the instances that each sync group lists.
	members map[string][]string
}

// line is a line with the object that it belongs to. An entry of a list has the keyword of the list.
type line struct {
	object
	keyword, text string
}

func (c *configuration) text() string {
	var b strings.Builder
	for _, l := range c.lines {
		b.WriteString(l.text + "\n")
	}
	return b.String()
}

// withoutSync blanks the statements for which keepalived's VRRP daemon needs IPVS.
func (c *configuration) withoutSync() {
	for i, l := range c.lines {
		if strings.HasPrefix(l.keyword, "lvs_sync_daemon") {
			c.lines[i].text = ""
		}
	}
}

// defines reports whether the configuration has a top-level block.
func (c *configuration) defines(owner string) bool {
	return slices.ContainsFunc(c.lines, func(l line) bool { return l.owner == owner })
}

func (c *configuration) numbered() string {
	var b strings.Builder
	for i, l := range c.lines {
		fmt.Fprintf(&b, "%3d %s\n", i+1, l.text)
	}
	return b.String()
}

// node is a statement.
type node struct {
	object
	text          string
	body          []node
	block, isList bool
}

func (c *configuration) add(n node, outer line, inList bool, indent string) {
	l := line{object{owner: cmp.Or(n.owner, outer.owner), server: cmp.Or(n.server, outer.server), check: cmp.Or(n.check, outer.check)}, outer.keyword, indent + n.text}
	if !inList {
		l.keyword = strings.Fields(n.text)[0]
	}
	if !n.block {
		c.lines = append(c.lines, l)
		return
	}
	l.text += " {"
	c.lines = append(c.lines, l)
	for _, one := range n.body {
		c.add(one, l, n.isList, indent+"  ")
	}
	c.lines = append(c.lines, line{text: indent + "}"})
}

type generator struct {
	*rand.Rand
	// oddity is the percentage of values with an unusual spelling.
	oddity int
}

func generate(seed uint64) *configuration {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	g.oddity = []int{0, 10, 30}[g.IntN(3)]
	c := &configuration{seed: seed, balances: seed%2 == 0, members: map[string][]string{}}
	var top []node
	if c.balances {
		top = g.balancing(int(seed / 2 % slots))
	} else {
		top = g.routing(c.members)
	}
	for _, n := range top {
		c.add(n, line{}, false, "")
	}
	return c
}

func (g *generator) chance(percent int) bool { return g.IntN(100) < percent }

func (g *generator) pick(choices ...string) string { return choices[g.IntN(len(choices))] }

// usually returns the first choice, or one of the others for an unusual value.
func (g *generator) usually(usual string, others ...string) string {
	if g.chance(g.oddity) {
		return g.pick(others...)
	}
	return usual
}

func (g *generator) shuffled(nodes []node) []node {
	g.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
	return nodes
}

// expand fills in a template. <a|b> is a choice, and #n a number that may get an unusual spelling or value. ~n is a
// number that stays n where keepalived accepts it. ? is an optional boolean.
func (g *generator) expand(template string) string {
	for choice := pattern(`<[^<>]*>`); choice.MatchString(template); {
		template = choice.ReplaceAllStringFunc(template, func(s string) string { return g.pick(strings.Split(s[1:len(s)-1], "|")...) })
	}
	return strings.TrimSpace(pattern(`[#~][0-9.]+|\?`).ReplaceAllStringFunc(template, func(s string) string {
		n := s[1:]
		switch s[0] {
		case '?':
			return g.usually(g.pick("", "on", "true", "yes", "off", "false", "no"), "OFF", "1", "0")
		case '~':
			return g.usually(n, "0"+n, "+"+n, n+"x")
		}
		return g.usually(n, "0"+n, "+"+n, "0x10", "1.5", "1e1", "0", "-1", "300", "70000", "99999999999", n+"s", n+";", n+" extra", "many")
	}))
}

// some returns a statement for the given percentage of the templates, and repeats a few.
func (g *generator) some(percent int, templates ...string) (nodes []node) {
	for _, template := range templates {
		for more := g.chance(percent); more; more = g.chance(15) {
			nodes = append(nodes, node{text: g.expand(template)})
		}
	}
	return nodes
}

func (g *generator) one(template string) []node { return []node{{text: g.expand(template)}} }

// block returns a block with its statements in random order.
func (g *generator) block(o object, header string, parts ...[]node) node {
	return node{object: o, text: header, block: true, body: g.shuffled(slices.Concat(parts...))}
}

// list returns a block of values, or nothing if there are none.
func (g *generator) list(header string, parts ...[]node) []node {
	n := g.block(object{}, header, parts...)
	if n.isList = true; len(n.body) == 0 {
		return nil
	}
	return []node{n}
}

// maybe returns the statements for the given percentage of calls.
func (g *generator) maybe(percent int, nodes ...node) []node {
	if !g.chance(percent) {
		return nil
	}
	return nodes
}

// command is a template for programs that exist on every host and have no effect.
const command = `<"/usr/bin/true"|/usr/bin/true|"/usr/bin/true a 'b c'"|"/usr/bin/test -f /run/ok"|"/usr/bin/bash -c '[[ -f /run/ok ]]'"|"/usr/bin/bash /dev/null">`
