package model

import (
	"context"
	"errors"
	"fmt"
	"regexp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// checkCutover returns an error if a cutover has left its port unserved. Only an unknown value may hide a cutover from the
// provider. The apply then has to name the port, and a second one has to complete the cutover.
func (r *runner) checkCutover(ctx context.Context, c change, first Result) error {
	unserved := r.awaitPort(ctx, c.from)
	if unserved == nil {
		return nil
	}

	port := c.from.Targets()[edit.EditedService].Endpoint.Port()
	namesPort := regexp.MustCompile(fmt.Sprintf(`Error: .* Did Not Get .*\b%d\b`, port))
	if !c.step.HasUnknown() || !namesPort.MatchString(first.Output) {
		return unserved
	}

	if second := r.repair(ctx, c.to); second.Err != nil {
		return errors.New("the second apply failed: " + second.firstError())
	}
	return r.awaitPort(ctx, c.from)
}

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
