package impact

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/diag"
)

// UnlessKept completes the summary of a warning about n things that a resource gives up. Terraform may plan the resource
// that keeps them at any later time, so the provider can never rule it out.
func UnlessKept(n int) string {
	if n == 1 {
		return " Unless Another Resource Keeps It"
	}
	return " Unless Another Resource Keeps Them"
}

// Loss returns the warnings about what a resource gives up, given the resources that are planned so far. It must not block.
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
