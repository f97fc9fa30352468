package peers

import (
	"context"
	"errors"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Neighbors has a partner probe its routers. The result is nil after any error. responded means that something came back from
// the partner's host, even if it was only a rejection.
func (p *Directory) Neighbors(ctx context.Context, name string) (_ *spec.Neighborhood, responded bool) {
	d, err := p.Open(name, p.Known()[name])
	if err != nil {
		return nil, false
	}

	n, err := d.(cachedClient).Neighbors(ctx)
	if err == nil {
		return &n, true
	}
	if _, rejected := errors.AsType[*client.Error](err); rejected {
		return nil, true
	}

	release(d, err)
	return nil, errors.Is(err, syscall.ECONNREFUSED)
}
