package peers

import (
	"context"
	"errors"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ErrNoAccess means that this director has no credential that a partner accepts.
var ErrNoAccess = errors.New("no access to the director")

// Election reads a partner's part in the VRRP elections. The read is never shared, so the result is no older than the call.
// With prompt, the partner reads its own partners in turn.
func (p *Directory) Election(ctx context.Context, name string, prompt bool) (spec.Election, error) {
	d, err := p.Open(name, p.Known()[name])
	if err != nil {
		return spec.Election{}, errors.Join(ErrNoAccess, err)
	}

	e, err := d.(cachedClient).Election(ctx, prompt)
	release(d, err)
	if isDenied(err) {
		return e, errors.Join(ErrNoAccess, err)
	}
	return e, err
}
