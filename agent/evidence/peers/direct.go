package peers

import (
	"context"
	"errors"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Status reads one partner without its traffic counters. The read is never shared, so the result is no older than the call.
func (p *Directory) Status(ctx context.Context, name string) (status *spec.Status, _ error) {
	err := p.send(name, func(c cachedClient) (err error) {
		status, err = c.Status(client.OmitTraffic(ctx, true))
		return err
	})
	return status, err
}

// DeliverReview is RequestReview for a caller that repeats the request only until it succeeds.
func (p *Directory) DeliverReview(ctx context.Context, name string) error {
	return p.send(name, func(c cachedClient) error { return c.RequestReview(ctx) })
}

// DeliverPriorityReview returns when another director has read the priorities that this one plans.
func (p *Directory) DeliverPriorityReview(ctx context.Context, name string) error {
	return p.send(name, func(c cachedClient) error { return c.RequestPriorityReview(ctx) })
}

// send makes one request. The error matches errors.ErrUnsupported if this director has no access.
func (p *Directory) send(name string, request func(cachedClient) error) error {
	d, err := p.Open(name, p.Known()[name])
	if err != nil {
		return errors.Join(errors.ErrUnsupported, err)
	}

	err = request(d.(cachedClient))
	release(d, err)
	if isDenied(err) {
		return errors.Join(errors.ErrUnsupported, err)
	}
	return err
}
