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
	paths, _ := sourceTree(t)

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
