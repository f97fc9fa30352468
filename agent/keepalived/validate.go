package keepalived

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// validate drops the objects that an agent would reject, and adds a remark with the reason.
func (c *configuration) validate() {
	c.dropInvalidRouters()
	c.dropInvalidServices()
	c.dropInvalidSettings()
	c.dropInvalidScripts()
}

// validate returns the errors of the first member that is invalid, or that conflicts with the accepted instances.
func (r *router) validate(accepted spec.Desired) (errs spec.FieldErrors) {
	for _, m := range r.members {
		v := r.on(m)
		for _, e := range v.Validate() {
			// A missing unicast source becomes an input variable.
			isVariable := e.Pointer == "/unicast_source" && !m.UnicastSource.IsValid()
			if !isVariable {
				errs = append(errs, e)
			}
		}

		if errs == nil {
			errs = accepted.FitVRRPInstance("", v).Conflicts
		}
		if errs != nil {
			return errs
		}
	}
	return nil
}

func (c *configuration) dropInvalidRouters() {
	desired := spec.Desired{VRRPInstances: map[string]spec.VRRPInstance{}}
	c.routers = slices.DeleteFunc(c.routers, func(r *router) bool {
		errs := r.validate(desired)
		if errs == nil {
			desired.VRRPInstances[itoa(len(desired.VRRPInstances))] = r.on(r.members[0])
			return false
		}

		r.remarks = nil
		for i, e := range errs {
			if m := r.members[0]; e.Pointer == "/virtual_addresses" && m.misread != nil {
				errs[i].Detail = fmt.Sprintf("%q (%s) is not an IP address, and there is no other: write one, and convert again", m.misread.words[0], m.misread.near(r.at))
			}
		}
		r.omit(r.at, "not converted: %s", errs)
		for _, m := range r.members {
			for _, group := range m.groups {
				r.omit(group, "its notify scripts are omitted with %s, its first member", m.name)
			}
		}

		c.remarks = append(c.remarks, r.remarks...)
		return true
	})
}

func (c *configuration) dropInvalidServices() {
	inParallel(c.services, func(_ int, some []*mergedService) {
		for _, b := range some {
			b.validate()
		}
	})

	c.services = slices.DeleteFunc(c.services, func(b *mergedService) bool {
		if b.invalid {
			c.remarks = append(c.remarks, b.remarks...)
		}
		return b.invalid
	})
}

func (c *configuration) dropInvalidSettings() {
	if c.settings != nil {
		if errs := c.settings.Validate(); errs != nil {
			c.todo(c.at, "not converted: %s", errs)
			c.settings = nil
		}
	}
}

func (c *configuration) dropInvalidScripts() {
	c.scripts = slices.DeleteFunc(c.scripts, func(s *checkScript) bool {
		errs := s.Validate()
		if errs == nil {
			return false
		}

		if s.at != nil {
			s.omit(s.at, "not converted: %s", errs)
		}
		c.remarks = append(c.remarks, s.remarks...)
		for _, r := range c.routers {
			delete(r.TrackScripts, s.name)
		}
		return true
	})
}
