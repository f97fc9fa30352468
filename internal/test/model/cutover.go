package model

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// awaitPort returns an error if neither service of a cutover has the port. The client's traffic does not show that, because
// it follows the web service.
func (r *runner) awaitPort(ctx context.Context, before edit.Config) error {
	endpoint := before.Targets()[edit.EditedService].Endpoint
	return eventually(ctx, before.DetectionTime()+r.site.Slack(), func() error { return r.request(endpoint) })
}

// undoCutover takes two applies, because one would be another cutover.
func (r *runner) undoCutover(ctx context.Context, t edit.Transition) error {
	if err := r.restore(ctx, "removal of the taker", t.Edited.WithoutTaker()); err != nil {
		return err
	}
	return r.restore(ctx, "return to the port", t.Final)
}
