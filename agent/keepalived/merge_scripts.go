package keepalived

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// checkScript is a check script of all directors.
type checkScript struct {
	*script
	name, label string
	director    string // whose script it is
}

// checkScripts merges the scripts of all directors by name. A different script with the same name is renamed, unless an
// instance tracks it, in which case the first definition wins.
func checkScripts(directors []*director) []*checkScript {
	var all []*checkScript
	var names namespace
	positions := map[string]int{}

	for _, d := range directors {
		renamed := map[string]string{}
		for _, s := range d.scripts {
			if !s.tracked || !s.runs() {
				d.remarks = append(d.remarks, s.remarks...)
				continue
			}

			name := objectName(s.name)
			switch i, exists := positions[name]; {
			case !exists:
				positions[names.unique(name)] = len(all)
				all = append(all, &checkScript{script: s, name: name, director: d.name})
			case spec.Equal(all[i].CheckScript, s.CheckScript):
				all[i].remarks = append(all[i].remarks, s.remarks...)
				all[i].use(s.programs...)
			case s.at == nil:
				free := names.unique(name)
				renamed[s.name] = free
				positions[free] = len(all)
				s.name = free
				all = append(all, &checkScript{script: s, name: s.name, director: d.name})
			default:
				all[i].remarks = append(all[i].remarks, s.remarks...)
				usual := fieldsOf(all[i].CheckScript)
				own := fieldsOf(s.CheckScript)
				first := usual.differences(own)[0]
				all[i].todo(s.at, "%s and %s differ in this script (%s %s and %s): that of %[1]s runs on all directors",
					all[i].director, d.name, first, shownValue(usual.get(first)), shownValue(own.get(first)))
			}
		}
		d.renameScripts(renamed)
	}
	return all
}

// renameScripts updates the health checks in one pass, because one script's new name can be another's old name.
func (d *director) renameScripts(renamed map[string]string) {
	change := func(h *spec.HealthCheck) *spec.HealthCheck {
		if h == nil || h.Script == nil || renamed[h.Script.Name] == "" {
			return h
		}
		changed, script := *h, *h.Script
		script.Name = renamed[script.Name]
		changed.Script = &script
		return &changed
	}

	for _, v := range d.services {
		v.HealthCheck = change(v.HealthCheck)
		for _, r := range v.servers {
			r.HealthCheck = change(r.HealthCheck)
		}
	}
}
