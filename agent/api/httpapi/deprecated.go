package httpapi

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// applyDeprecated fills unset fields from their deprecated counterparts.
func (c *Config) applyDeprecated() {
	if c.DryRunWarnings == nil {
		c.DryRunWarnings = c.Doubts
	}
	if uncoded := c.DryRunWarnings; c.SpecWarnings == nil && uncoded != nil {
		c.SpecWarnings = func(v any) spec.Warnings { return uncoded(v).AsWarnings(spec.WarningUnclassified) }
	}
	if c.MaxObjects == nil {
		c.MaxObjects = c.Objects
	}
}
