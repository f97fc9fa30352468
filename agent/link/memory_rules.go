package link

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// EnsureRules adds missing policy rules.
func (m *Memory) EnsureRules(rules []spec.VirtualRule) error {
	m.machine.mu.Lock()
	defer m.machine.mu.Unlock()
	for _, r := range rules {
		if !slices.Contains(m.machine.rules, r) {
			m.machine.rules = append(m.machine.rules, r)
			m.machine.writes++
		}
	}
	return nil
}

// RemoveRules removes the policy rules.
func (m *Memory) RemoveRules(rules []spec.VirtualRule) error {
	m.machine.dropRules(func(r spec.VirtualRule) bool { return slices.Contains(rules, r) })
	return nil
}

// RetainRules removes all other policy rules.
func (m *Memory) RetainRules(rules []spec.VirtualRule) error {
	m.machine.dropRules(func(r spec.VirtualRule) bool { return !slices.Contains(rules, r) })
	return nil
}

func (d *memoryDevice) dropRules(drop func(spec.VirtualRule) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	before := len(d.rules)
	d.rules = slices.DeleteFunc(d.rules, drop)
	d.writes += before - len(d.rules)
}
