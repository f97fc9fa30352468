package bgp

import (
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// advertise returns the verdict on an address whose services are up. If that is only because they fail open, routers
// should prefer other directors. The address is never withdrawn for it, since all directors may be failing open.
func (a *Announcer) advertise(desired spec.Desired, v spec.AnycastAddress) verdict {
	if v.FailureAction() != spec.Prepend {
		return verdict{state: spec.AnycastAdvertised}
	}

	services, enough := requiredServices(desired, v)
	var open []string
	for _, name := range services {
		if a.LastResort(name) {
			open = append(open, name)
		}
	}

	if len(open) == 0 || a.countUp(services)-len(open) >= enough {
		return verdict{state: spec.AnycastAdvertised}
	}

	reason := fmt.Sprintf("virtual server %s is failing open", strings.Join(open, ", "))
	return verdict{state: spec.AnycastLastResort, reason: reason}
}

func (a *Announcer) countUp(services []string) (n int) {
	for _, name := range services {
		if up, _ := a.Services.Service(name); up {
			n++
		}
	}
	return n
}
