package agent

import (
	"context"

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
}

// kindHandlers has an entry for each of spec.ObjectKinds.
var kindHandlers = map[spec.Kind]kindHandler{
	spec.KindVRRPInstance:    {validator((*Agent).validateInstance), (*Agent).applyInstance, (*Agent).instanceStatus},
	spec.KindVirtualServer:   {validator((*Agent).validateService), (*Agent).applyService, (*Agent).serviceStatus},
	spec.KindRealServer:      {status: (*Agent).serverStatus},
	spec.KindRealServerGroup: {status: (*Agent).groupStatus},
	spec.KindCheckScript:     {validator((*Agent).validateScript), (*Agent).applyEverything, (*Agent).scriptStatus},
	spec.KindIPVSSettings:    {validator((*Agent).validateSettings), (*Agent).applySettings, (*Agent).settingsStatus},
	spec.KindAnycastAddress:  {validator((*Agent).validateAnycast), (*Agent).applyAnycast, (*Agent).anycastStatus},
	spec.KindBGPPeer:         {validator((*Agent).validatePeer), (*Agent).applyAnycast, (*Agent).anycastStatus},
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
