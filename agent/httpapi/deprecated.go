package httpapi

// applyDeprecated fills unset fields from their deprecated counterparts.
func (c *Config) applyDeprecated() {
	if c.DryRunWarnings == nil {
		c.DryRunWarnings = c.Doubts
	}
	if c.MaxObjects == nil {
		c.MaxObjects = c.Objects
	}
}
