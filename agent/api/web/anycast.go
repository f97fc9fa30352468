package web

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// anycastAddresses returns a row for each director that has an anycast address, because each has a state of its own. Only
// the first row of an address names it.
func anycastAddresses(c spec.Cluster) (all []address) {
	for _, name := range spec.NamesIn(c, func(s *spec.Status) map[string]spec.AnycastAddressState { return s.AnycastAddresses }) {
		named := false
		for _, d := range c.Reachable() {
			v, has := d.Status.AnycastAddresses[name]
			if !has {
				continue
			}

			a := address{Addresses: []string{}, Others: []string{}, Holder: d.Name, Sign: anycastSign(v), Since: v.Since, Why: v.Summary()}
			if !named {
				named = true
				a.Name = name
				for _, one := range v.Addresses {
					a.Addresses = append(a.Addresses, one.String())
				}
			}
			all = append(all, a)
		}
	}
	return all
}

func anycastSign(v spec.AnycastAddressState) string {
	switch {
	case v.State == spec.AnycastAdvertised:
		return signOK
	case v.Failover:
		return signLeave
	case v.State == spec.AnycastLastResort, v.Waits:
		return signWarn
	}
	return signBad
}
