package soak

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// logIsExplained checks that an injected fault explains every warning and error in the agents' logs.
func logIsExplained() rule {
	read := map[string]int{}
	return rule{
		name: "log", description: "every line at warn or error is explained by a fault of the round",
		rests: func(_ context.Context, s *site) []string {
			explained := append(ofTheGuest(), natWarnings, unpatchedGo)
			for _, step := range s.round {
				explained = append(explained, step.fault().logs...)
			}
			var strange []string
			output := map[string]bool{}
			for _, name := range directors() {
				log := s.directors[name].Log()
				for line := range strings.Lines(log[read[name]:]) {
					if !strings.Contains(line, "level=WARN") && !strings.Contains(line, "level=ERROR") {
						continue
					}
					message := name + messagePattern.FindString(line)
					if output[message] {
						continue // once is enough
					}
					if !slices.ContainsFunc(explained, func(pattern string) bool {
						return regexp.MustCompile(pattern).MatchString(line)
					}) {
						output[message] = true
						strange = append(strange, fmt.Sprintf("%s: %s", name, strings.TrimSpace(line)))
					}
				}
				read[name] = len(log)
			}
			return strange
		},
	}
}

var messagePattern = regexp.MustCompile(`msg="[^"]*"`)

// ofTheGuest are patterns of what is true of the guest, whatever happens. Other rules judge states.
func ofTheGuest() []string { return []string{"process is not in cgroup", `msg="state changed"`} }

// natWarnings matches the warnings that the directors are not set up for NAT. That is true and harmless: the NAT services
// only exercise configuration changes and get no traffic.
const natWarnings = `\bcode=(forwarding_off|send_redirects)\b`

// unpatchedGo matches the startup warning on a host that could not download the patched Go. It describes the build, not the run.
const unpatchedGo = "built with a Go version that has known vulnerabilities"
