package keepalived

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkScript is a check script of all directors.
type checkScript struct {
	*script
	name, label string
	director    string // whose script it is
}

// checkScripts has the scripts of all directors, each name once. A script of the same name that does something else
// gets another name, or loses where an instance tracks it.
func checkScripts(directors []*director) []*checkScript {
	var all []*checkScript
	taken := map[string]bool{}
	for _, d := range directors {
		for _, s := range d.scripts {
			if !s.tracked || !s.runs() {
				d.remarks = append(d.remarks, s.remarks...)
				continue
			}
			name := objectName(s.name)
			i := slices.IndexFunc(all, func(c *checkScript) bool { return c.name == name })
			switch {
			case i < 0:
				taken[name] = true
				all = append(all, &checkScript{script: s, name: name, director: d.name})
			case spec.Equal(all[i].CheckScript, s.CheckScript):
				all[i].remarks = append(all[i].remarks, s.remarks...)
				all[i].use(s.programs...)
			case s.at == nil:
				d.rename(s, unique(name, taken))
				all = append(all, &checkScript{script: s, name: s.name, director: d.name})
			default:
				all[i].remarks = append(all[i].remarks, s.remarks...)
				usual, own := fieldsOf(all[i].CheckScript), fieldsOf(s.CheckScript)
				first := usual.differences(own)[0]
				all[i].look(s.at, "%s and %s differ in this script (%s %s and %s): that of %[1]s runs on all directors",
					all[i].director, d.name, first, shownValue(usual.get(first)), shownValue(own.get(first)))
			}
		}
	}
	return all
}

// rename gives the script of a health check another name.
func (d *director) rename(s *script, name string) {
	change := func(h *spec.HealthCheck) *spec.HealthCheck {
		if h == nil || h.Script == nil || h.Script.Name != s.name {
			return h
		}
		changed, script := *h, *h.Script
		script.Name = name
		changed.Script = &script
		return &changed
	}
	for _, v := range d.services {
		v.HealthCheck = change(v.HealthCheck)
		for _, r := range v.servers {
			r.HealthCheck = change(r.HealthCheck)
		}
	}
	s.name = name
}
