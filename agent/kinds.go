package agent

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// kindHandler connects a kind of object to the parts of the agent that implement it.
type kindHandler struct {
	// validate reports the fields that this host cannot support, and ignores specs of other kinds. It may be nil.
	validate func(a *Agent, ctx context.Context, v any) spec.FieldErrors
	// apply applies a stored change of one object. Real servers have none: they are applied with their virtual server.
	apply func(a *Agent, ctx context.Context, key string) error
	// status returns the part of the status that contains one object.
	status func(a *Agent, ctx context.Context, key string) spec.Status
	// try runs the trial of a verified PUT or its dry run, and returns a *spec.Regression to reject it. Without an
	// error, done is called once the write has been applied or has failed. Both functions may be nil.
	try func(a *Agent, ctx context.Context, w trial.Write, before, after spec.Desired) (done func(), err error)
	// destroy is called before a verified DELETE that is not limited to this director, and done after it. It may be nil.
	destroy func(a *Agent, key string) (done func())
}

// kindHandlers has an entry for each of spec.ObjectKinds.
var kindHandlers = map[spec.Kind]kindHandler{
	spec.KindVRRPInstance:    {validate: validator((*Agent).validateInstance), apply: (*Agent).applyInstance, status: (*Agent).instanceStatus},
	spec.KindVirtualServer:   {validate: validator((*Agent).validateService), apply: (*Agent).applyService, status: (*Agent).serviceStatus},
	spec.KindRealServer:      {status: (*Agent).serverStatus},
	spec.KindRealServerGroup: {status: (*Agent).groupStatus},
	spec.KindCheckScript:     {validate: validator((*Agent).validateScript), apply: (*Agent).applyEverything, status: (*Agent).scriptStatus},
	spec.KindIPVSSettings:    {validate: validator((*Agent).validateSettings), apply: (*Agent).applySettings, status: (*Agent).settingsStatus},
	spec.KindAnycastAddress:  {validate: validator((*Agent).validateAnycast), apply: (*Agent).applyAnycast, status: (*Agent).anycastStatus, try: (*Agent).tryAnycast},
	spec.KindBGPPeer:         {validate: validator((*Agent).validatePeer), apply: (*Agent).applyAnycast, status: (*Agent).anycastStatus, try: (*Agent).tryPeer, destroy: (*Agent).destroyPeer},
}

// validator adapts the validation of one type of spec to kindHandler.validate.
func validator[Spec any](validate func(*Agent, context.Context, Spec) spec.FieldErrors) func(*Agent, context.Context, any) spec.FieldErrors {
	return func(a *Agent, ctx context.Context, v any) spec.FieldErrors {
		if v, ok := v.(Spec); ok {
			return validate(a, ctx, v)
		}
		return nil
	}
}
