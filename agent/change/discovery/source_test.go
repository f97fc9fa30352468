package discovery

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/miekg/dns"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func newRule(options ...string) *spec.Discovery {
	return new(st.Decode[spec.Discovery](append([]string{`"networks":["10.0.0.0/16"]`}, options...)...))
}

func describe(all servers) string {
	var words []string
	for _, address := range slices.SortedFunc(maps.Keys(all), netip.AddrPort.Compare) {
		word := strings.TrimSuffix(strings.TrimPrefix(address.String(), "10.0.0."), ":80")
		if all[address].Weight != 100 {
			word += fmt.Sprintf("*%d", all[address].Weight)
		}
		if all[address].Backup {
			word += "b"
		}
		words = append(words, word)
	}
	return strings.Join(words, " ")
}

func wantListing(t *testing.T, l listing, want, problem string) {
	t.Helper()
	problems := strings.Join(l.rejected, "; ")
	if l.err != nil {
		problems = "error: " + l.err.Error()
	}
	if got := describe(l.servers); got != want || !strings.HasPrefix(problems, problem) || problem == "" && problems != "" {
		t.Errorf("got %q and %q, want %q and %q", got, problems, want, problem)
	}
}

// zone has the response to each name as lines of records. "+" starts an additional record, and "!" a flag or response code.
// Resolver 192.0.2.1 serves it with one query per connection, .2 refuses connections, and .3 never responds.
type zone map[string]string

func (z zone) dial(_ context.Context, to netip.AddrPort) (net.Conn, error) {
	if to.Addr() == st.VIP(2) {
		return nil, syscall.ECONNREFUSED
	}
	client, server := net.Pipe()
	if to.Addr() == st.VIP(1) {
		go func() {
			conn := &dns.Conn{Conn: server}
			if query, err := conn.ReadMsg(); err == nil {
				_ = conn.WriteMsg(z.respond(query))
			}
			_ = conn.Close()
		}()
	}
	return client, nil
}

func (z zone) respond(query *dns.Msg) *dns.Msg {
	response := new(dns.Msg).SetReply(query)
	text, exists := z[query.Question[0].Name]
	if !exists {
		response.Rcode = dns.RcodeNameError
	}
	for line := range strings.Lines(text) {
		switch record, _ := dns.NewRR(strings.TrimPrefix(line, "+")); line[0] {
		case '!':
			response.Truncated, response.Rcode = line == "!TC", dns.StringToRcode[line[1:]]
		case '+':
			response.Extra = append(response.Extra, record)
		default:
			response.Answer = append(response.Answer, record)
		}
	}
	return response
}

func TestDNSLookup(t *testing.T) {
	const a, srv, one = `"port":80`, `"type":"SRV"`, "web. A 10.0.0.1\n"
	for name, c := range map[string]struct{ query, response, want, problem string }{
		"addresses":        {a, one + one + "web. A 10.0.0.2", "1 2", ""},
		"alias":            {a, "web. CNAME pool.\npool. A 10.0.0.1", "1", ""},
		"IPv6":             {a + `,"type":"AAAA"`, one + "web. AAAA 2001:db8::1", "[2001:db8::1]", ""},
		"server failure":   {a, "!SERVFAIL", "", "error: resolver 192.0.2.1 over TCP: SERVFAIL"},
		"no such name":     {a, "!NXDOMAIN", "", "error: the name does not exist"},
		"truncated":        {a, one + "!TC", "1", "error: the response exceeds"},
		"third resolver":   {a + `,"resolvers":["192.0.2.2","192.0.2.3","192.0.2.1:8600"]`, one, "1", ""},
		"silent resolver":  {a + `,"resolvers":["192.0.2.3"]`, one, "", "error: resolver 192.0.2.3 over TCP: i/o timeout"},
		"targets":          {srv, "web. SRV 0 0 80 a.\nweb. SRV 0 0 81 a.\nweb. SRV 0 0 80 X.\n+x. A 10.0.0.9\n+y. A 10.0.0.8", "1 1:81 9", ""},
		"weights":          {srv, "web. SRV 0 1 80 a.\nweb. SRV 0 4 80 b.\nweb. SRV 0 0 81 b.", "1*25 2 2:81*1", ""},
		"priorities":       {srv, "web. SRV 20 1 80 a.\nweb. SRV 20 1 80 b.\nweb. SRV 10 9 80 b.", "1b 2", ""},
		"no service":       {srv, "web. SRV 0 0 0 .", "", ""},
		"dangling target":  {srv, "web. SRV 0 0 80 a.\nweb. SRV 0 0 80 gone.", "1", "gone: it has no address"},
		"a target's error": {srv, "web. SRV 0 0 80 a.\nweb. SRV 0 9 80 broken.", "1*1", "error: target broken: "},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				z := zone{"web.": c.response, "a.": "a. A 10.0.0.1", "b.": "b. A 10.0.0.2", "broken.": "!SERVFAIL"}
				s := Sources{Dial: z.dial, Resolvers: func() ([]string, error) { return []string{"192.0.2.1"}, nil }}
				wantListing(t, s.lookup(t.Context(), newRule(`"dns":{"name":"web",`+c.query+`}`)), c.want, c.problem)
			})
		})
	}
}

// fileOf lists the servers 10.0.0.0:80 + n.
func fileOf(numbers ...int) string {
	var targets []string
	for _, n := range numbers {
		targets = append(targets, fmt.Sprintf(`"10.%d.%d.%d:80"`, n>>16, n>>8&255, n&255))
	}
	return "[{\n\"labels\": {\"job\": \"web\"},\n\"targets\": [" + strings.Join(targets, ",\n") + "]\n}]"
}

func lookupFile(text string) listing {
	read := func(_ string, limit int64) ([]byte, error) { return []byte(text[:min(int(limit), len(text))]), nil }
	return Sources{ReadFile: read}.lookup(context.Background(), newRule(`"file":"/web.json"`))
}

func TestFileLookup(t *testing.T) {
	clean, many := fileOf(1, 2), make([]int, spec.MaxDiscovered+1)
	for i := range many {
		many[i] = i
	}
	for name, c := range map[string]struct{ text, want, problem string }{
		"no final newline":  {clean, "1 2", ""},
		"BOM and CRLF":      {"\ufeff" + strings.ReplaceAll(clean+"\n", "\n", "\r\n"), "1 2", ""},
		"two groups":        {`[{"targets":["10.0.0.1:80"]},{"targets":["[2001:DB8::0:1]:80","10.0.0.1:80"]}]`, "1 [2001:db8::1]", ""},
		"host name":         {strings.Replace(clean, "10.0.0.2", "web2", 1), "1", `line 4: "web2:80" is not an IP address`},
		"other strings":     {`[{"targets":["10.0.0.2","","10.0.0.2:65536","[fe80::1%a]:80","\ud800","10.0.0.1:80"]}]`, "1", `line 1: "10.0.0.2" is not`},
		"other types":       {`[{"targets":["10.0.0.1:80",null,80,true,{"a":1},["10.0.0.3:80"],"10.0.0.2:80"]}]`, "1 2", "line 1: the target is not a string"},
		"numeric label":     {strings.Replace(clean, `"web"`, "1", 1), "1 2", ""},
		"too many rejected": {`[{"targets":[` + strings.Repeat("0,", spec.MaxDiscovered) + `0]}]`, "", "error: it lists more than"},
		"misspelled key":    {strings.Replace(clean, "targets", "target", 1), "", "error: line 3: unexpected key"},
		"trailing text":     {clean + "\n]", "", "error: line 6: invalid JSON"},
		"YAML":              {"- targets:\n  - 10.0.0.1:80\n", "", "error: line 1: invalid JSON: write JSON"},
		"too large":         {clean + strings.Repeat(" ", spec.MaxDiscoveryFile), "", "error: the file exceeds the limit of 1 MiB"},
		"too many":          {fileOf(many...), "", "error: it lists more than the limit of 2000"},
	} {
		t.Run(name, func(t *testing.T) { wantListing(t, lookupFile(c.text), c.want, c.problem) })
	}
	if l := lookupFile(fileOf(many[1:]...)); len(l.servers) != spec.MaxDiscovered {
		t.Errorf("%d servers at the limit: %v", len(l.servers), l.err)
	}
}

func TestFileWithoutAUsableTargetJustifiesNoRemoval(t *testing.T) {
	found := lookupFile(`[{"targets":["web1:80",null]}]`).admitted(spec.Desired{}, "web", newRule(`"file":"/web.json"`))
	wantListing(t, found, "", `error: all of its servers are rejected, such as line 1: "web1:80"`)
}

func TestNoPrefixOfAFileListsServers(t *testing.T) {
	text := fileOf(1, 2, 3)
	for n := range len(text) {
		line := 1 + strings.Count(strings.TrimSpace(text[:n]), "\n")
		wantListing(t, lookupFile(text[:n]), "", fmt.Sprintf("error: line %d: the file is incomplete", line))
	}
}
