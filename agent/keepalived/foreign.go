package keepalived

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// rejectForeign explains why a file is not a keepalived.conf, or returns nil.
func rejectForeign(file string, r *lineReader, top []*statement, known vocabulary[*director]) error {
	switch {
	case len(top) == 0 && len(r.remarks) > 0:
		return fmt.Errorf("%s has nothing to convert: %s", file, r.remarks[0])
	case len(top) == 0:
		return fmt.Errorf("%s is empty, or has only comments: give the keepalived.conf of a director", file)
	}

	recognized := false
	for _, s := range top {
		_, is := known[s.words[0]]
		recognized = recognized || is
	}

	for _, s := range top[:min(len(top), foreignSample)] {
		for _, format := range foreignFormats {
			if !recognized && format.line.MatchString(s.text) {
				return fmt.Errorf("%s is %s, not a keepalived.conf: %s", file, format.name, format.advice)
			}
		}
	}

	if err := rejectTemplate(r); err != nil {
		return err
	}
	if recognized {
		return nil
	}

	word := "this word" // which might be a secret
	if s := top[0]; len(s.words[0]) < 32 && isIdentifier(s.words[0]) {
		word = quote(s.words[0])
	}
	return fmt.Errorf("%s: keepalived does not know %s, nor anything else in the file: give a keepalived.conf, which has blocks "+
		"such as vrrp_instance and virtual_server", top[0].at, word)
}

// foreignSample is how many statements are examined to recognize a format.
const foreignSample = 100

const writeByHand = "write an lvs_virtual_server for each service, and an lvs_real_server for each of its servers"

// foreignFormats are the files of related tools.
var foreignFormats = []struct {
	name, advice string
	line         *regexp.Regexp
}{
	{"an ldirectord.cf", writeByHand, regexp.MustCompile(`^(virtual6?|checktimeout|checkinterval)\s*=`)},
	{"ipvsadm-save output or an ipvsadm script", writeByHand, regexp.MustCompile(`^(\S*ipvsadm\s+)?(-A|--add-service)\s+(-[tuf]|--\w+-service)\s`)},
	{"the output of ipvsadm -L", writeByHand, regexp.MustCompile(`^IP Virtual Server version`)},
	{"Piranha's lvs.cf", writeByHand, regexp.MustCompile(`^serial_no\s*=`)},
	{"keepalived's data dump", "give the file that keepalived was started with", regexp.MustCompile(`^-+< .* >-+$`)},
	{"an haproxy.cfg", "keep HAProxy, and convert the keepalived.conf that moves its VIP", regexp.MustCompile(`^(frontend|backend)\s+\S+$`)},
}

func rejectTemplate(r *lineReader) error {
	if len(r.ids) > 0 && !slices.Contains(r.ids, r.id) {
		return nil // its variables may be defined only for the hosts that it names
	}

	var previous line
	for _, l := range r.lines {
		if hasPlaceholder(previous, l) {
			return fmt.Errorf("%s is an unrendered template: line %d has a placeholder; give the rendered file from a director", l.at.file, l.at.line)
		}
		previous = l
	}
	return nil
}

// placeholder matches the markers of envsubst, sed and printf, in places where keepalived needs a name, number or address.
var placeholder = regexp.MustCompile(
	`^((interface|state|priority|virtual_router_id|unicast_src_ip|virtual_server|real_server)\s+)?` +
		`(\$[A-Za-z_]\w*|__\w+__|@\w+@|%\w+%|%(\(\w+\))?[sd]|<[\w -]+>)([\s/]|$)`)

// hasPlaceholder reports whether a line has a marker of a template language, or completes one that a brace has split.
func hasPlaceholder(previous, l line) bool {
	switch {
	case previous.at == l.at && l.text == "{":
		return previous.text == "{" || strings.HasSuffix(previous.text, "$")
	case previous.text == "{" && strings.HasPrefix(l.text, "%"), strings.Contains(l.text, "<%"):
		return true
	}

	hasMarker := strings.ContainsAny(l.text, "$@%<") || strings.Contains(l.text, "__")
	return hasMarker && placeholder.MatchString(l.text)
}
