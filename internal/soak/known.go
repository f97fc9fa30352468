package soak

import (
	"regexp"
	"slices"
)

// knownFault is a fault of the product that is not mended yet: what it breaks is reported, and the run goes on.
type knownFault struct {
	rule  string
	after string // the fault that leads to it, in this round or an earlier one; "" for any
	what  string // regular expression for what the rule says
	why   string
}

// known are all that there are. Whoever mends one takes its line out.
func known() []knownFault { return nil }

// whyKnown returns why a finding does not end the run, or "". The steps are those that have happened.
func whyKnown(rule, what string, steps []Step) string {
	for _, k := range known() {
		led := k.after == "" || slices.ContainsFunc(steps, func(s Step) bool { return s.Fault == k.after })
		if k.rule == rule && led && regexp.MustCompile(k.what).MatchString(what) {
			return k.why
		}
	}
	return ""
}
