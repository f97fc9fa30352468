package keepalived

import (
	"encoding/hex"
	"math"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// check is one checker of a real server, such as a TCP_CHECK. One of the kinds in its HealthCheck is set.
type check struct {
	remarks
	spec.HealthCheck
	kind     string
	at       *statement
	defaults checkKind
	timing
	// address and port override the server's as the target.
	address netip.Addr
	port    *int
	// host is the default virtual host of requests.
	host     string
	requests []spec.HTTPRequest
	// script and user are the program and user of a MISC_CHECK.
	script         *program
	scriptAt, user *statement
	dynamic        bool
	limit          *spec.Duration
	alpha          *bool
	// hosted is set when a host block of a SMTP_CHECK has been read.
	hosted bool
	// runs is set if the check has everything that it needs.
	runs bool
	// named is set when a DNS_CHECK has a name.
	named bool
	// sourceAddress and sourceInterface are bindto and bind_if.
	sourceAddress   netip.Addr
	sourceInterface string
}

// checkKind describes a type of checker: its keywords and defaults.
type checkKind struct {
	words vocabulary[*check]
	begin func(*check)
	// retries is the default number of retries.
	retries int
	// retryDelay is the default of delay_before_retry. 0 means delay_loop.
	retryDelay time.Duration
}

// url is one request of an HTTP_GET.
type url struct {
	*check
	request spec.HTTPRequest
	options string
	regex   *statement
	// negated is the regex_no_match.
	negated *statement
	codes   []spec.StatusRange
}

func checkKinds(all *index) map[string]checkKind {
	type word = keyword[*check]
	common := append(timingWords[*check](checkRetries),
		word{name: "alpha", take: boolean(func(c *check, _ *statement, on bool) { c.alpha = &on })},
		word{name: "log_all_failures", idle: "events report each change, and lvs-agent status shows the last failure"},
	)
	connection := append([]word{
		{name: "connect_ip", take: argument(readTarget)},
		{name: "connect_port", take: number(bounds{low: 1, high: math.MaxUint16}, func(c *check, n int) { c.port = &n })},
		{name: "bindto", take: argument(func(c *check, s *statement, value string) { c.sourceAddress, _ = hostOf(c, s, value) })},
		{name: "bind_if", take: argument(func(c *check, _ *statement, value string) { c.sourceInterface = value })},
		{name: "bind_port", lost: "the kernel chooses the port"},
		{name: "fwmark", take: number(bounds{high: maxUnsigned}, func(c *check, n int) { c.FirewallMark = int64(n) })},
	}, common...)

	get := append(httpWords(all), connection...)

	return map[string]checkKind{
		"TCP_CHECK": {
			words:      words(all, "TCP_CHECK", connection...),
			begin:      func(c *check) { c.TCP = &spec.TCPCheck{} },
			retries:    1,
			retryDelay: time.Second,
		},
		"HTTP_GET": {
			words:      words(all, "HTTP_GET", get...),
			begin:      func(c *check) { c.HTTP = new(spec.DefaultHTTPCheck()) },
			retries:    1,
			retryDelay: 3 * time.Second,
		},
		"SSL_GET": {
			words: words(all, "SSL_GET", get...),
			begin: func(c *check) {
				c.HTTP = new(spec.DefaultHTTPCheck())
				c.HTTP.TLS = &spec.TLSCheck{MinimumVersion: spec.TLS12}
			},
			retries:    1,
			retryDelay: 3 * time.Second,
		},
		"SMTP_CHECK": {
			words:      smtpWords(all, connection),
			begin:      func(c *check) { c.SMTP = &spec.SMTPCheck{Hello: "smtpchecker.keepalived.org"} },
			retries:    1,
			retryDelay: time.Second,
		},
		"DNS_CHECK": {
			words: dnsWords(all, connection),
			begin: func(c *check) {
				c.DNS = new(spec.DefaultDNSCheck())
				c.DNS.Type, c.DNS.Name = "SOA", "."
			},
			retries: 3,
		},
		"PING_CHECK": {
			words:      words(all, "PING_CHECK", connection...),
			begin:      func(c *check) { c.Ping = &spec.PingCheck{} },
			retries:    1,
			retryDelay: time.Second,
		},
		"UDP_CHECK": {
			words:      udpWords(all, connection),
			begin:      func(c *check) { c.UDP = &spec.UDPCheck{} },
			retries:    1,
			retryDelay: time.Second,
		},
		"MISC_CHECK": {
			words:      miscWords(all, common),
			begin:      func(*check) {},
			retryDelay: time.Second,
		},
	}
}

// httpWords returns the keywords that only HTTP_GET and SSL_GET have.
func httpWords(all *index) []keyword[*check] {
	requests := urlWords(all)
	return []keyword[*check]{
		{name: "url", take: func(c *check, s *statement) {
			u := &url{check: c, request: spec.DefaultHTTPRequest()}
			u.request.Path = ""
			requests.read(all, u, s.body)
			u.end(s)
		}},
		{name: "nb_get_retry", take: withSource(sourceRetry, number(checkRetries, func(c *check, n int) { c.retry = &n }))},
		{name: "virtualhost", take: argument(func(c *check, _ *statement, value string) { c.host = value })},
		{name: "http_protocol", idle: "agents use HTTP/1.1"},
		{name: "enable_sni", idle: "agents always send the host name"},
		{name: "sni_name", take: argument(func(c *check, s *statement, value string) {
			if c.HTTP.TLS == nil {
				c.note(s, "it has no effect without TLS")
				return
			}
			c.HTTP.TLS.ServerName = value
		})},
		{name: "fast_recovery", idle: "a server recovers after its first pass"},
		{name: "tls_compliant", idle: notNeeded},
	}
}

func dnsWords(all *index, connection []keyword[*check]) vocabulary[*check] {
	isNamed := func(c *check) bool { return c.named }
	readName := func(c *check, _ *statement, name string) { c.DNS.Name, c.named = name, true }

	return words(all, "DNS_CHECK", append([]keyword[*check]{
		{name: "type", take: value(readRecordType)},
		{name: "name", take: once(isNamed, value(readName))},
	}, connection...)...)
}

func udpWords(all *index, connection []keyword[*check]) vocabulary[*check] {
	return words(all, "UDP_CHECK", append([]keyword[*check]{
		{name: "payload", take: readPayload},
		{name: "require_reply", take: readReply},
		{name: "min_reply_length", lost: "expect or expect_hex specifies the expected response"},
		{name: "max_reply_length", lost: "expect or expect_hex specifies the expected response"},
	}, connection...)...)
}

func miscWords(all *index, common []keyword[*check]) vocabulary[*check] {
	return words(all, "MISC_CHECK", append([]keyword[*check]{
		{name: "misc_path", take: func(c *check, s *statement) {
			if p := readProgram(c, s); !p.empty() {
				replace(c, s)
				c.script, c.scriptAt = &p, s
			}
		}},
		{name: "misc_timeout", take: wholeSeconds(bounds{high: maxSeconds}, func(c *check, d spec.Duration) { c.limit = &d })},
		{name: "misc_dynamic", take: func(c *check, s *statement) {
			c.dynamic = true
			if len(s.words) > 1 {
				c.todo(s, "an exit status of 2 to 255 only sets the weight, to the status minus 2")
			}
		}},
		{name: "user", take: func(c *check, s *statement) {
			replace(c, s)
			c.user = s
		}},
	}, common...)...)
}

func smtpWords(all *index, connection []keyword[*check]) vocabulary[*check] {
	host := words(all, "host", connection...)
	return words(all, "SMTP_CHECK", append([]keyword[*check]{
		{name: "helo_name", take: argument(func(c *check, _ *statement, value string) { c.SMTP.Hello = value })},
		{name: "host", take: func(c *check, s *statement) {
			if c.hosted {
				c.omit(s, "omitted: a server has one check of each kind; write a check script for this one")
				return
			}
			c.hosted = true
			if c.at.find("connect_ip", "connect_port", "connect_timeout", "bindto", "bind_port", "bind_if", "fwmark") != c.at {
				c.differ(s, "keepalived runs one check with the connection options outside this block, and another for the block: here they are one check")
			}
			host.read(all, c, s.body)
		}},
	}, connection...)...)
}

// commandLine returns the command of a statement. Without quotes it is all that follows the keyword.
func commandLine(s *statement) string { return strings.Join(s.arguments(), " ") }

func readTarget(c *check, s *statement, value string) {
	if a, ok := hostOf(c, s, value); ok {
		c.address = a
	}
}

func readRecordType(c *check, s *statement, value string) {
	value = strings.ToUpper(value)
	if !slices.Contains([]string{"A", "AAAA", "CNAME", "DNSKEY", "MX", "NS", "RRSIG", "SOA", "TXT"}, value) {
		c.todo(s, "keepalived ignores it: it does not know this record type")
		return
	}
	replace(c, s)
	c.DNS.Type = value
}

func readPayload(c *check, s *statement) {
	digits := strings.Join(s.words[1:], "")
	if _, err := hex.DecodeString(digits); err != nil || digits == "" {
		c.todo(s, "keepalived ignores it: these are not hexadecimal bytes")
		return
	}
	c.UDP.SendHex = strings.ToLower(digits)
}

func readReply(c *check, s *statement) {
	digits := strings.Join(s.words[1:], "")
	if _, err := hex.DecodeString(digits); err != nil || digits == "" {
		c.differ(s, "a response is required, so set expect or expect_hex to its contents")
		return
	}
	c.note(s, "an agent accepts these bytes anywhere in the response, keepalived only at its start")
	c.UDP.ExpectHex = strings.ToLower(digits)
}

func urlWords(all *index) vocabulary[*url] {
	type word = keyword[*url]
	return words(all, "url",
		word{name: "path", take: argument(func(u *url, _ *statement, value string) { u.request.Path = value })},
		word{name: "status_code", take: readStatusCodes},
		word{name: "virtualhost", take: argument(func(u *url, _ *statement, value string) { u.request.Host = value })},
		word{name: "digest", take: once(func(u *url) bool { return u.request.ExpectedDigest != "" }, value(readDigest))},
		word{name: "regex", take: readRegex},
		word{name: "regex_options", take: func(u *url, s *statement) {
			for _, option := range s.words[1:] {
				flag, known := map[string]string{"caseless": "i", "multiline": "m", "dotall": "s"}[option]
				if !known {
					u.differ(s, "expected_match uses RE2 syntax, which has no %s", option)
				}
				u.options += flag
			}
		}},
		word{name: "regex_no_match", take: func(u *url, s *statement) { u.negated = s }},
		word{name: "regex_min_offset", lost: "expected_match searches the whole response body"},
		word{name: "regex_max_offset", lost: "expected_match searches the whole response body"},
		word{name: "regex_stack", idle: notNeeded},
		word{name: "tls_compliant", idle: notNeeded},
	)
}

func readDigest(u *url, s *statement, digits string) {
	if sum, err := hex.DecodeString(digits); err != nil || len(sum) != 16 {
		u.todo(s, "keepalived ignores it: an MD5 digest has 32 hexadecimal digits")
		return
	}

	u.request.ExpectedDigest = spec.Digest(strings.ToLower(digits))
	if protocol := u.at.find("http_protocol"); protocol.word(1) == "1.1" {
		u.differ(s, "with http_protocol 1.1, keepalived's digest includes any chunk headers: compare it with curl -s URL | md5sum")
	}
}

func readRegex(u *url, s *statement) {
	if len(s.arguments()) != 1 {
		u.todo(s, "keepalived ignores it: the expression must be one word, or in quotes")
		return
	}
	if strings.Contains(s.text, `\`) {
		u.differ(s, "keepalived 2.2.7 removes one level of backslashes, and an agent gets them as written: check expected_match")
	}
	replace(u, s)
	u.regex = s
}

// readStatusCodes adds to the codes of earlier lines.
func readStatusCodes(u *url, s *statement) {
	for _, value := range s.words[1:] {
		var r spec.StatusRange
		if err := r.UnmarshalText([]byte(value)); err != nil || r.First < 100 || r.Last > 599 || r.First > r.Last {
			u.todo(s, "keepalived ignores %q: it is not a status code", value)
			continue
		}
		u.codes = append(u.codes, r)
	}
}

// end adds the request to its check.
func (u *url) end(s *statement) {
	if u.request.Path == "" {
		u.todo(s, "keepalived ignores it: it has no path")
		return
	}

	if u.codes != nil {
		u.request.ExpectedStatus = u.codes
	}
	if u.regex != nil {
		u.endRegex()
	} else if u.negated != nil {
		u.note(u.negated, "it has no effect without regex")
	}
	u.requests = append(u.requests, u.request)
}

func (u *url) endRegex() {
	expression := u.regex.arguments()[0]
	if u.options != "" {
		expression = "(?" + u.options + ")" + expression
	}

	if _, err := regexp.Compile(expression); err != nil {
		u.differ(u.regex, "omitted: it is not valid RE2 syntax, which expected_match requires")
		return
	}
	u.note(u.regex, "only the body is searched: keepalived also searches the header of some responses")
	if u.negated != nil {
		u.request.UnexpectedMatch = expression
	} else {
		u.request.ExpectedMatch = expression
	}
}
