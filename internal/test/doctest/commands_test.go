package doctest

import (
	"regexp"
	"strings"
	"testing"
)

var (
	userPage = regexp.MustCompile(`^/(templates/.*\.md\.tmpl|examples/.*README\.md)$`)
	// needsRootLogin matches a login as root, and a director's command whose redirection would fail after sudo.
	needsRootLogin = regexp.MustCompile(`\broot@|^d\d# [^'#]*>`)
)

func TestCommandsNeedNoRootLogin(t *testing.T) {
	t.Parallel()
	paths := sourceTree(t)

	for _, page := range paths {
		if !userPage.MatchString(page) {
			continue
		}
		for i, line := range strings.Split(readPage(t, page), "\n") {
			if needsRootLogin.MatchString(line) {
				t.Errorf("%s:%d: this fails for a user with sudo: %s", page[1:], i+1, line)
			}
		}
	}
}

var (
	setsToken = regexp.MustCompile(`\b(LVS_TOKEN(_FILE)?|TF_VAR_token)=`)
	setsCA    = regexp.MustCompile(`\b(LVS_CA_CERT_(FILE|PEM)|TF_VAR_ca_cert_file)=`)
)

// The agents' certificates come from their own CA, which no system trusts, so a token is of no use without that CA.
func TestCommandsThatSetTheTokenSetTheCA(t *testing.T) {
	t.Parallel()
	paths := sourceTree(t)

	checked := 0
	for _, page := range paths {
		if !userPage.MatchString(page) {
			continue
		}
		for _, block := range fence.FindAllString(readPage(t, page), -1) {
			if !setsToken.MatchString(block) {
				continue
			}
			checked++
			if !setsCA.MatchString(block) {
				t.Errorf("%s: these commands also need LVS_CA_CERT_FILE:\n%s", page[1:], block)
			}
		}
	}

	if checked == 0 {
		t.Error("setsToken no longer matches the commands of any page")
	}
}
