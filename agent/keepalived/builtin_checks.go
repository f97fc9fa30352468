package keepalived

import (
	"cmp"
	"net/netip"
	neturl "net/url"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// builtIn is a check that replaces a command of a vrrp_script with the same meaning.
type builtIn struct {
	unit   string
	probes spec.Probes
	// timeout is the command's own time limit, or 0.
	timeout spec.Duration
}

// builtInFor recognizes systemctl is-active, and curl and nc -z of a loopback address. Any other option keeps the command.
func builtInFor(p program) (_ builtIn, ok bool) {
	if !p.ofSystem || p.trimmed || p.asRoot { // keepalived passes a redirection as arguments
		return builtIn{}, false
	}

	switch arguments := p.command[1:]; path.Base(p.command[0]) {
	case "systemctl":
		return unitCheckOf(arguments)
	case "curl":
		return httpCheckOf(arguments)
	case "nc", "ncat", "netcat":
		return tcpCheckOf(arguments)
	}
	return builtIn{}, false
}

// options describes the options that do not prevent a conversion. short has their letters as for getopt.
type options struct {
	short string
	long  map[string]string
}

// parse returns the value of each option by its letter, and the operands.
func (o options) parse(arguments []string) (values map[rune]string, operands []string, ok bool) {
	values = map[rune]string{}
	for i := 0; i < len(arguments); i++ {
		letters, isOption := strings.CutPrefix(cmp.Or(o.long[arguments[i]], arguments[i]), "-")
		if !isOption {
			operands = append(operands, arguments[i])
			continue
		}

		for at, letter := range letters {
			if letter == ':' || !strings.ContainsRune(o.short, letter) {
				return nil, nil, false
			}

			values[letter] = ""
			if !strings.Contains(o.short, string(letter)+":") {
				continue
			}

			values[letter] = letters[at+1:]
			if values[letter] == "" && i+1 < len(arguments) {
				i++
				values[letter] = arguments[i]
			}
			break
		}
	}
	return values, operands, true
}

func unitCheckOf(arguments []string) (_ builtIn, ok bool) {
	_, operands, ok := options{"q", map[string]string{"--quiet": "-q"}}.parse(arguments)
	if !ok || len(operands) != 2 || operands[0] != "is-active" {
		return builtIn{}, false
	}

	unit := operands[1]
	if !spec.ValidUnit(unit) {
		unit += ".service"
	}
	return builtIn{unit: unit}, spec.ValidUnit(unit)
}

func tcpCheckOf(arguments []string) (_ builtIn, ok bool) {
	values, operands, ok := options{short: "zvn4w:"}.parse(arguments)
	if _, onlyConnects := values['z']; !ok || !onlyConnects || len(operands) != 2 {
		return builtIn{}, false
	}

	address, port, local := loopbackTarget(operands[0], operands[1])
	timeout, valid := timeLimit(values, 'w')
	return builtIn{probes: spec.Probes{TCP: &spec.TCPCheck{Address: address, Port: &port}}, timeout: timeout}, local && valid
}

func httpCheckOf(arguments []string) (_ builtIn, ok bool) {
	values, operands, ok := options{"sSfkI4o:m:", map[string]string{
		"--silent": "-s", "--show-error": "-S", "--fail": "-f", "--insecure": "-k", "--head": "-I", "--output": "-o", "--max-time": "-m",
	}}.parse(arguments)
	if !ok || len(operands) != 1 {
		return builtIn{}, false
	}

	given := func(letter rune) bool {
		_, is := values[letter]
		return is
	}
	savesOutput := given('o') && values['o'] != "/dev/null"
	if savesOutput || strings.ContainsAny(operands[0], "{}") {
		return builtIn{}, false
	}

	target := operands[0]
	if !strings.Contains(target, "://") {
		target = "http://" + target
	}
	u, err := neturl.Parse(target)
	if err != nil {
		return builtIn{}, false
	}
	defaultPort, isHTTP := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	if !isHTTP || u.User != nil || strings.ContainsAny(u.Path+u.RawQuery, "[]") {
		return builtIn{}, false
	}

	address, port, local := loopbackTarget(u.Hostname(), cmp.Or(u.Port(), defaultPort))
	check := spec.DefaultHTTPCheck()
	check.Address = address
	check.Port = &port
	check.Path = u.RequestURI()
	check.ExpectedStatus = []spec.StatusRange{{First: 200, Last: 599}}
	if given('f') {
		check.ExpectedStatus[0].Last = 399
	}
	if u.Hostname() == "localhost" {
		check.Host = u.Host
	}
	if given('I') {
		check.Method = "HEAD"
	}
	if u.Scheme == "https" {
		check.TLS = new(spec.DefaultTLSCheck())
		check.TLS.Verify = !given('k')
	}

	timeout, valid := timeLimit(values, 'm')
	return builtIn{probes: spec.Probes{HTTP: &check}, timeout: timeout}, local && valid && check.Validate() == nil
}

// loopbackTarget returns no address for the default one. Another host may be a VIP, which a probe cannot have.
func loopbackTarget(host, port string) (_ netip.Addr, number int, ok bool) {
	parsed, errPort := strconv.ParseUint(port, 10, 16)
	address, err := netip.ParseAddr(host)
	if host == "localhost" || address == spec.LocalAddress() {
		address, err = spec.LocalAddress(), nil
	}

	validPort := errPort == nil && parsed > 0
	plainLoopback := address.IsLoopback() && address.Zone() == "" && !address.Is4In6()
	ok = err == nil && validPort && plainLoopback

	if address == spec.LocalAddress() {
		address = netip.Addr{}
	}
	return address, int(parsed), ok
}

func timeLimit(values map[rune]string, letter rune) (_ spec.Duration, ok bool) {
	text, given := values[letter]
	if !given {
		return 0, true
	}
	limit, err := time.ParseDuration(text + "s")
	return spec.Duration(limit), err == nil && limit >= 0 && strings.Trim(text, "0123456789.") == ""
}
