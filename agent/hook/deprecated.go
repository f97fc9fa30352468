package hook

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Queue is the former name of NotificationStore.
//
// Deprecated: Use [NotificationStore].
type Queue = NotificationStore

// Silent is the former name of Discard.
//
// Deprecated: Use [Discard].
type Silent = Discard

// Untold is the former name of Undelivered.
//
// Deprecated: Use [Undelivered].
const Untold = Undelivered

// Told is the former name of Delivered.
//
// Deprecated: Use [Delivered].
const Told = Delivered

// Refused is the former name of Rejected.
//
// Deprecated: Use [Rejected].
const Refused = Rejected

// Taken is the former name of LastRevision.
//
// Deprecated: Use [Hooks.LastRevision].
func (h *Hooks) Taken() uint64 { return h.LastRevision() }

// GoOn is the former name of ContinueAfter.
//
// Deprecated: Use [Hooks.ContinueAfter].
func (h *Hooks) GoOn(after uint64) { h.ContinueAfter(after) }

// Tell is the former name of Notify.
//
// Deprecated: Use [Network.Notify].
func (w *Network) Tell(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error) {
	return w.Notify(ctx, id, v, n)
}

// Tell is the former name of Notify.
//
// Deprecated: Use [Discard.Notify].
func (d Discard) Tell(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error) {
	return d.Notify(ctx, id, v, n)
}

// Teller is Notifier with its former method name.
//
// Deprecated: Use [Notifier].
type Teller interface {
	Tell(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error)
}

type tellerNotifier struct{ Teller }

func (t tellerNotifier) Notify(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error) {
	return t.Tell(ctx, id, v, n)
}

// applyDeprecated fills unset fields from their deprecated counterparts.
func (c *Config) applyDeprecated() {
	if c.Store == nil {
		c.Store = c.Queue
	}
	if c.Notifier == nil && c.Teller != nil {
		c.Notifier = tellerNotifier{c.Teller}
	}
}
