package impact

import (
	"fmt"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// cutoverErrors returns one error for each taker that one of these holders blocks. The protocol shows neither a depends_on in the state
// nor that a plan only precedes a destroy, so the error names the way out of both.
func (p *Plan) cutoverErrors(holders []poolID) (diags diag.Diagnostics) {
	type move struct{ holder, taker, ports string }
	var moves []move
	directors := map[move][]string{}

	for _, id := range holders {
		for _, t := range p.cutover(id).blockedTakers() {
			m := move{id.service, t.name, t.ports}
			moves = append(moves, m)
			directors[m] = append(directors[m], id.director)
		}
	}

	// AddError drops the duplicates.
	for _, m := range moves {
		on := slices.Compact(slices.Sorted(slices.Values(directors[m])))
		diags.AddError(fmt.Sprintf("Unable to Move a Port From Virtual Server %s to %s", m.holder, m.taker), fmt.Sprintf(
			"On %[3]s, virtual server %[2]q gets %[4]s, which %[1]q still has. Nothing shows that Terraform finishes the changes "+
				"of %[1]q first, so the apply could stop halfway and leave that port without a service. The provider cannot see a "+
				"depends_on that only the state has.\n\n"+
				"To switch without an outage, keep %[1]q on its port, and replace its real servers with those of %[2]q.\n\n"+
				"Otherwise, move or remove %[1]q in one apply, and give its port to %[2]q in the next. Clients of that port fail in "+
				"between. A swap needs a spare port.\n\n"+
				"If this error comes from terraform destroy, which plans the configuration first, run terraform destroy -refresh=false.",
			m.holder, m.taker, diagnostic.JoinNames(on), m.ports))
	}
	return diags
}

// MissedCutover returns an error for each port that a virtual server was to take from another one, after a director has rejected its
// write as a conflict. The holder may leave regardless, and an apply does not show its destroys to the provider in advance.
func (p *Plan) MissedCutover(service string) (diags diag.Diagnostics) {
	defer p.touch()()

	for holder, of := range p.cutovers {
		for _, t := range of.takers {
			if t.name != service {
				continue
			}

			// AddError drops the duplicates of other directors.
			diags.AddError(fmt.Sprintf("Virtual Server %s Did Not Get %s", service, t.ports), fmt.Sprintf(
				"Virtual server %[1]q still had that port. If this apply has moved or removed %[1]q since, %[2]s now has no service: "+
					"apply again immediately to give it to %[3]q.", holder.service, t.ports, service))
		}
	}
	return diags
}
