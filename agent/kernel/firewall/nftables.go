package firewall

import (
	"cmp"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// nftablesFile is what Debian's nftables.service loads.
const nftablesFile = "/etc/nftables.conf"

var nftIdentifier = regexp.MustCompile(`^[A-Za-z_.][A-Za-z0-9_./-]*$`)

// allowNftables adds a rule to the running chain, and the same statement to the end of the file that defines the chain.
func (h *Host) allowNftables(b Block) Advice {
	p, t := b.packet, b.base.table
	if !nftIdentifier.MatchString(t.name) || !nftIdentifier.MatchString(b.base.name) {
		return Note("accept it with the tool that created this chain, whose name nft cannot parse")
	}

	verb, ip := "insert", "ip"
	if b.position == len(b.base.rules) {
		verb = "add" // only the policy drops it, so earlier rules still apply
	}
	if p.ipv6() {
		ip = "ip6"
	}

	name := p.Protocol.ruleName()
	words := slices.Concat([]string{verb, "rule", t.family, t.name, b.base.name},
		optional(p.From.address(), ip, "saddr"), optional(p.To.address(), ip, "daddr"),
		optional(p.From.Ports.format("-"), name, "sport"), optional(p.To.Ports.format("-"), name, "dport"))
	if p.Protocol == VRRP {
		words = append(words, "meta", "l4proto", name)
	}
	if p.midstream() {
		words = append(words, "tcp flags & syn == 0")
	}

	statement := strings.Join(append(words, "accept"), " ")
	advice := Advice{commands: []string{command("nft", statement)}}

	// A statement for a chain that the file does not define would make the whole file fail at boot.
	if h.enabled("nftables.service") && defines(h.nftSource(nftablesFile, maxIncludeDepth), b.base) {
		advice.saves = []string{command("printf", `\n%s\n`, statement) + " >>" + nftablesFile}
	} else {
		advice.notes = []string{persistByHand}
	}
	return advice
}

const maxIncludeDepth = 4

var (
	nftComment = regexp.MustCompile(`(?m)#.*$`)
	nftInclude = regexp.MustCompile(`\binclude\s+"([^"]+)"`)
	nftTableAt = regexp.MustCompile(`\btable\s+(?:(ip6?|inet|arp|bridge|netdev)\s+)?([^\s{]+)\s*\{`)
)

// nftSource returns the text of a file without comments, and with its includes expanded.
func (h *Host) nftSource(pattern string, depth int) (text string) {
	if depth == 0 {
		return ""
	}
	if !path.IsAbs(pattern) {
		pattern = path.Join("/etc", pattern)
	}

	files, _ := fs.Glob(h.files, path.Clean(pattern)[1:]) // a malformed pattern matches nothing
	for _, file := range files {
		content, _ := fs.ReadFile(h.files, file) // an unreadable file defines nothing
		text += nftInclude.ReplaceAllStringFunc(nftComment.ReplaceAllString(string(content), ""), func(include string) string {
			return h.nftSource(nftInclude.FindStringSubmatch(include)[1], depth-1)
		}) + "\n"
	}
	return text
}

// defines reports whether nft source text has a block for the chain in a block for its table.
func defines(source string, c *chain) bool {
	block := regexp.MustCompile(`\bchain\s+` + regexp.QuoteMeta(c.name) + `\s*\{`)
	bodies := nftTableAt.Split(source, -1)[1:]
	for i, head := range nftTableAt.FindAllStringSubmatch(source, -1) {
		if cmp.Or(head[1], "ip") == c.table.family && head[2] == c.table.name && block.MatchString(bodies[i]) {
			return true
		}
	}
	return false
}
