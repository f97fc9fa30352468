package edit

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
)

// HasIdleWeight reports whether the VIP may stay on a director although a check script with a weight fails there.
func (c Config) HasIdleWeight() bool {
	if strings.Contains(c.values[instance+".yield_on"], `"service"`) {
		return false
	}

	var priorities, weights []int
	for path := range c.values {
		n, _ := strconv.Atoi(c.get(path)) // the values in question are numbers
		switch {
		case within(path, instance+".members") && strings.HasSuffix(path, ".priority"):
			priorities = append(priorities, n)
		case within(path, instance+".track_scripts") && strings.HasSuffix(path, ".weight") && n != 0:
			weights = append(weights, max(n, -n))
		}
	}
	if priorities == nil || weights == nil {
		return false
	}

	return !c.Preempts() || slices.Min(weights) <= slices.Max(priorities)-slices.Min(priorities)
}

// acknowledgeIdleWeight sets meant, as the operator has to before the plan accepts such a weight.
func (c Config) acknowledgeIdleWeight() {
	if !c.HasIdleWeight() {
		return
	}

	for _, path := range c.resources("vrrp_instance") {
		codes := cmp.Or(c.values[path+".meant"], "[]")
		c.set(path+".meant", strings.Replace(codes, "[", `["weight_too_small", "weight_without_preempt", `, 1))
	}
}
