package main

import "slices"

// awaited lists the parts that may have no report yet. The templates omit their sections until they have one.
var awaited = []string{"balancer-failures"}

// isDue reports whether a part's sections belong on the pages. The part counts as quoted either way, so that its first
// report is published.
func (r *results) isDue(part string) bool {
	r.requested[part] = true
	_, measured := r.reports[part]
	return measured || !slices.Contains(awaited, part)
}
