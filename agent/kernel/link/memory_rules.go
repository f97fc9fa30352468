package link

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// EnsureRule adds a policy rule, and reports whether it was missing.
func (m *Memory) EnsureRule(r spec.VirtualRule) (written bool, err error) {
	return addMissing(m.host, &m.host.rules, r), nil
}

// RemoveRules removes the policy rules.
func (m *Memory) RemoveRules(rules []spec.VirtualRule) error {
	dropMatching(m.host, &m.host.rules, func(r spec.VirtualRule) bool { return slices.Contains(rules, r) })
	return nil
}

// RetainRules removes all other policy rules.
func (m *Memory) RetainRules(rules []spec.VirtualRule) error {
	dropMatching(m.host, &m.host.rules, func(r spec.VirtualRule) bool { return !slices.Contains(rules, r) })
	return nil
}

// addMissing adds to the device's routes or rules.
func addMissing[T comparable](d *memoryDevice, list *[]T, item T) (added bool) {
	d.mu.Lock()
	defer d.mu.Unlock()

	if slices.Contains(*list, item) {
		return false
	}
	*list = append(*list, item)
	d.writes++
	return true
}

// dropMatching removes from the device's routes or rules.
func dropMatching[T any](d *memoryDevice, list *[]T, drop func(T) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := len(*list)
	*list = slices.DeleteFunc(*list, drop)
	d.writes += before - len(*list)
}
