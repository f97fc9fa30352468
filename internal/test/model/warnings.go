package model

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// claim is something that a warning may state as a fact.
type claim struct {
	// wording matches a warning on one line. Its group, if it has one, is the subject.
	wording *regexp.Regexp
	// holds reports whether the claim is true of a right edit that was applied.
	holds func(c change, subject string) bool
}

var claims = []claim{
	{regexp.MustCompile(`^Withdrawn`), never},
	{regexp.MustCompile(`[Tt]he apply fails here`), never},
	{regexp.MustCompile(`(?:Its|the) Last Server`), never},
	{regexp.MustCompile(`VRRP Instance \S+ Releases ([\d.]+)`), releasesVIP},
	{regexp.MustCompile(`^VRRP Instance \S+ Is Down`), func(c change, _ string) bool { return c.forced }},
	{regexp.MustCompile(`^Virtual Server (\S+) Breaks Its Open Connections`), movesService},
	{regexp.MustCompile(`^This Plan (?:Drains|Removes)`), removesServer},
	{regexp.MustCompile(`Gives Up IP Forwarding|While It Is in Use`), never},
	{regexp.MustCompile(`Gives Up Connection Sync`), func(c change, _ string) bool { return !c.to.SyncsConnections() }},
}

// condition matches a warning that depends on the rest of the plan.
var condition = regexp.MustCompile(`(?i)\bunless\b`)

// falseWarning returns the first warning whose claim a successful change has refuted.
func falseWarning(c change, output string) error {
	for _, warning := range warningsIn(output) {
		if condition.MatchString(warning) {
			continue
		}

		for _, claimed := range claims {
			match := claimed.wording.FindStringSubmatch(warning)
			if match != nil && !claimed.holds(c, match[len(match)-1]) {
				return fmt.Errorf("%.500s", warning)
			}
		}
	}
	return nil
}

// warningsIn returns each warning on one line.
func warningsIn(output string) (all []string) {
	for _, text := range strings.Split("\n"+output, "\nWarning: ")[1:] {
		all = append(all, strings.Join(strings.Fields(text), " "))
	}
	return all
}

func never(change, string) bool { return false }

func releasesVIP(c change, vip string) bool {
	return !slices.ContainsFunc(c.to.Services(), func(s edit.Service) bool { return s.Endpoint.Addr().String() == vip })
}

func movesService(c change, name string) bool {
	for _, before := range c.from.Services() {
		staysInPlace := func(after edit.Service) bool {
			return after.Endpoint == before.Endpoint && after.Protocol == before.Protocol &&
				after.FirewallMark == before.FirewallMark && !after.SeveralPorts && !before.SeveralPorts
		}
		if before.Name == name && slices.ContainsFunc(c.to.Services(), staysInPlace) {
			return c.forced
		}
	}
	return true
}

func removesServer(c change, _ string) bool {
	for _, director := range c.from.Carriers() {
		remaining := c.to.Objects(director)
		isRemoved := func(object string) bool {
			return strings.HasPrefix(object, "real_server ") && !slices.Contains(remaining, object)
		}
		if slices.ContainsFunc(c.from.Objects(director), isRemoved) {
			return true
		}
	}
	return false
}
