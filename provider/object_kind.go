package provider

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// objectKind describes one kind of object on the directors: where it is in a snapshot, how the API calls it, and what
// an apply has to heed.
type objectKind[Spec, State any] struct {
	specKind spec.Kind
	// typeName is the name of the Terraform resource. title is its name in summaries of diagnostics.
	typeName, title string
	identity        identity
	collection      func(*client.Client) client.Collection[Spec, State]
	find            func(*spec.Snapshot, string) (Spec, bool)
	// keys returns the keys of all objects of the kind.
	keys func(*spec.Snapshot) []string
	// rollout decides how an update reaches the directors.
	rollout rolloutStrategy[Spec]
	// fit checks an object against the others of a director. It is nil where only the director can tell, because the
	// check depends on its machine.
	fit func(s *spec.Snapshot, key string, v Spec, o client.PutOptions) spec.Fit
	// warnings returns what a user should know about an object on a director although no plan can repair it. It is nil
	// for kinds without warnings.
	warnings func(s *spec.Snapshot, key string) []readWarning
	// failure returns why an object fails on a director, or "", and what follows if it fails on all of them. It is nil
	// for kinds that are not checked.
	failure func(s *spec.Snapshot, key string) (why, consequence string)
	// alternative is the type name of the resource that may have made the same object, or "".
	alternative string
	// updateOptions are sent with every update, to make the resource the owner of the object.
	updateOptions client.PutOptions
	// drains returns the keys of the real servers that a delete of the object drains. It is nil for kinds that are
	// deleted at once.
	drains func(key string, v Spec) []string
	// naming is set for kinds that can be renamed in place.
	naming naming[Spec]
	// rules check the object against the other objects of the same plan.
	rules conflictRules[Spec]
	// impact warns of what clients will notice of a planned update. want has the specs by director. It may be nil.
	impact func(ctx context.Context, c *cluster, key string, want map[string]Spec) diag.Diagnostics
}

// namedKind returns a kind whose objects a snapshot has by their names. what is one of them in a sentence.
func namedKind[Spec, State any, V interface{ Desired() Spec }](kind spec.Kind, typeName, title, what string,
	collection func(*client.Client) client.Collection[Spec, State], objects func(*spec.Snapshot) map[string]V,
) objectKind[Spec, State] {
	return objectKind[Spec, State]{
		specKind: kind, typeName: typeName, title: title, identity: byName(what), collection: collection,
		keys: func(s *spec.Snapshot) []string { return slices.Collect(maps.Keys(objects(s))) },
		find: func(s *spec.Snapshot, key string) (Spec, bool) {
			v, ok := objects(s)[key]
			return v.Desired(), ok
		},
	}
}

func (k objectKind[Spec, State]) id(key string) objectID { return objectID{k.specKind, key} }

// serversOf returns the keys of the real servers that a delete of an object drains.
func (k objectKind[Spec, State]) serversOf(key string, v Spec) []string {
	if k.drains == nil {
		return nil
	}
	return k.drains(key, v)
}

// observation is what one director has of an object.
type observation[Spec any] struct {
	spec   Spec
	exists bool
	// kernelDrift lists the differences between the director's kernel and its desired state.
	kernelDrift []spec.Drift
	// key is the object's key on the director, if that is another one; see renames.go.
	key string
	// warnings, failure and consequence are those of objectKind.
	warnings             []readWarning
	failure, consequence string
}

// read returns the object from the director's snapshot, or as this provider instance has written it since.
func (k objectKind[Spec, State]) read(ctx context.Context, d *director, key string) (observation[Spec], error) {
	key = d.keyOf(k.id(key))
	if value, ok := d.findWrite(k.id(key)); ok {
		v, exists := value.(Spec)
		return observation[Spec]{spec: v, exists: exists}, nil
	}
	snapshot, err := d.snapshot(ctx)
	if err != nil {
		return observation[Spec]{}, err
	}
	v, exists := k.find(snapshot, key)
	if !exists && k.drains != nil {
		return k.readDraining(ctx, d, key)
	}
	seen := observation[Spec]{spec: v, exists: exists, kernelDrift: kernelDrift(snapshot, k.specKind, key)}
	if k.warnings != nil {
		seen.warnings = k.warnings(snapshot, key)
	}
	if k.failure != nil {
		seen.failure, seen.consequence = k.failure(snapshot, key)
	}
	return seen, nil
}

// readAll returns the specs of the directors that answer and have the object, by name.
func (k objectKind[Spec, State]) readAll(ctx context.Context, directors []*director, key string) map[string]Spec {
	return existingSpecs(inParallel(ctx, directors, func(ctx context.Context, d *director) (observation[Spec], error) {
		return k.read(ctx, d, key)
	}).values())
}

func existingSpecs[Spec any](seen map[string]observation[Spec]) map[string]Spec {
	specs := map[string]Spec{}
	for name, o := range seen {
		if o.exists {
			specs[name] = o.spec
		}
	}
	return specs
}

// readDraining returns a deleted object that waits for its connections to end. It counts as existing: an interrupted
// destroy has to go on waiting, and a resource that wants the object can still take it back.
func (k objectKind[Spec, State]) readDraining(ctx context.Context, d *director, key string) (observation[Spec], error) {
	object, err := k.collection(d.client).Get(ctx, key)
	if client.IsStatus(err, http.StatusNotFound) {
		return observation[Spec]{}, nil
	}
	leaving := spec.Drift{Kind: k.specKind, Name: key, Field: "leaving", Actual: "true", Want: "false"}
	return observation[Spec]{spec: object.Spec, exists: err == nil, kernelDrift: []spec.Drift{leaving}}, err
}

// dryRunResult is what a director answers to a dry run.
type dryRunResult struct {
	warnings spec.FieldErrors
	// secrets says what becomes of omitted secrets, by JSON pointer.
	secrets map[string]spec.SecretFate
}

// dryRun reports what a director would answer to an object. An unresolved reference is no error, because the same apply
// may create its target.
func (k objectKind[Spec, State]) dryRun(ctx context.Context, d *director, key string, v Spec,
	o client.PutOptions,
) (r dryRunResult, err error) {
	if k.fit == nil || spec.SecretsLeftOut(&v) != nil { // only the director knows its secrets
		o.DryRun = true
		object, err := k.collection(d.client).Put(ctx, d.keyOf(k.id(key)), v, o)
		if err != nil {
			return r, err
		}
		return dryRunResult{object.Warnings, object.Secrets}, nil
	}
	s, err := d.freshSnapshot(ctx)
	if err != nil {
		return r, err
	}
	if conflicts := k.fit(s, d.keyOf(k.id(key)), v, o).Conflicts; conflicts != nil {
		return r, refusal(d.name, http.StatusConflict, conflicts)
	}
	return r, nil
}

// put writes an object and returns it as the director has stored it. An object that has another name there gets this one
// first.
func (k objectKind[Spec, State]) put(ctx context.Context, d *director, key string, v Spec,
	o client.PutOptions,
) (Spec, error) {
	if err := k.rename(ctx, d, key, o); err != nil {
		return v, err
	}
	object, err := k.collection(d.client).Put(ctx, key, v, o)
	if err != nil {
		return v, err
	}
	d.recordWrite(k.id(key), object.Spec)
	d.told.Do(func() { d.tellPartners(ctx) })
	return object.Spec, nil
}

// delete deletes an object, or returns why the director kept it. A missing one is a success.
func (k objectKind[Spec, State]) delete(ctx context.Context, d *director, key string, o client.DeleteOptions) (spec.KeptReason, error) {
	kept, err := k.collection(d.client).Destroy(ctx, key, o)
	if err == nil {
		d.recordWrite(k.id(key), nil)
	}
	return kept, err
}

// drainPoll is how often a director is asked whether an object is gone.
const drainPoll = 500 * time.Millisecond

func (k objectKind[Spec, State]) awaitGone(ctx context.Context, d *director, key string, limit time.Duration) error {
	last := ""
	for {
		object, err := k.collection(d.client).Get(ctx, key)
		if err == nil {
			status, leaves := any(object.Status).(interface{ Leaving() string })
			if !leaves || status.Leaving() == "" {
				return nil
			}
			last = " (" + status.Leaving() + ")"
		}
		switch {
		case client.IsStatus(err, http.StatusNotFound):
			return nil
		case ctx.Err() != nil:
			return fmt.Errorf("director %s: %s %q was not gone after %s%s: destroy it again to wait on, or raise "+
				"timeouts.delete", d.name, k.specKind, key, limit, last)
		case err != nil:
			return err
		}
		select {
		case <-ctx.Done():
		case <-time.After(drainPoll):
		}
	}
}
