package impact

import (
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Loss returns the warnings about what a resource gives up, given the resources that are planned so far. They must stay true
// whatever is planned later, so a consequence comes with its condition. It must not block.
type Loss func() diag.Diagnostics

// AddLoss records a loss that other resources may prevent, and returns the warnings that are due.
func (p *Plan) AddLoss(ctx context.Context, loss Loss) diag.Diagnostics {
	defer p.touch()()

	if len(loss()) == 0 {
		return nil
	}
	p.losses = append(p.losses, loss)
	return p.collect(ctx)
}

// AddReplacedService is AddLoss for a virtual server that is replaced. warn does not see the directors on which a new
// resource takes it over.
func (p *Plan) AddReplacedService(ctx context.Context, c Change[spec.VirtualServer],
	warn func(Change[spec.VirtualServer]) diag.Diagnostics,
) diag.Diagnostics {
	return p.AddLoss(ctx, func() diag.Diagnostics {
		net := c
		net.Before = maps.Clone(c.Before)
		maps.DeleteFunc(net.Before, func(director string, service Present[spec.VirtualServer]) bool {
			return p.state.TakesEndpoint(director, service.Spec.Endpoint())
		})
		return warn(net)
	})
}

// hasLosses reports whether a loss remains. It drops prevented ones, so that a large plan does not judge them again.
func (p *Plan) hasLosses() bool {
	for len(p.losses) > 0 && len(p.losses[0]()) == 0 {
		p.losses = p.losses[1:]
	}
	return len(p.losses) > 0
}

// lossWarnings reports each remaining loss once.
func (p *Plan) lossWarnings() (diags diag.Diagnostics) {
	for _, loss := range p.losses {
		diags.Append(loss()...)
	}
	p.losses = nil
	return diags
}
