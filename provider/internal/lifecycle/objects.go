package lifecycle

import (
	"context"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
)

// observation is an object as read from one director.
type observation[Spec any] struct {
	spec   Spec
	exists bool
	// etag is that of the spec on the director, if spec has placeholders; see hidden.go.
	etag string
	// kernelDrift lists the differences between the director's kernel and its desired state.
	kernelDrift []spec.Drift
	// key is the object's key on the director, if it differs; see renames.go.
	key string
	// warnings, failure and consequence are those of Kind.
	warnings             spec.Warnings
	failure, consequence string
}

// read returns the object from the director's snapshot, or as this provider instance has written it since.
func (k Kind[Spec, State]) read(ctx context.Context, d *cluster.Director, key string) (observation[Spec], error) {
	key = d.KeyOf(k.id(key))
	if value, ok := d.FindWrite(k.id(key)); ok {
		v, exists := value.(Spec)
		return observation[Spec]{spec: v, exists: exists}, nil
	}

	snapshot, err := d.Snapshot(ctx)
	if err != nil {
		return observation[Spec]{}, err
	}
	v, exists := k.find(snapshot, key)
	if !exists && k.Drains != nil {
		return k.readDraining(ctx, d, key)
	}

	seen := observation[Spec]{spec: v, exists: exists, kernelDrift: drift.InKernel(snapshot, k.specKind(), key)}
	if spec.HiddenFields(v) != nil {
		seen.etag = snapshot.ETagOf(k.specKind(), key)
	}
	if k.Warnings != nil {
		seen.warnings = k.Warnings(snapshot, key)
	}
	if k.Failure != nil {
		seen.failure, seen.consequence = k.Failure(snapshot, key)
	}
	return seen, nil
}

// mayExist is false if a director is known to lack an object. Unlike read, it does not count a deleted one that drains.
func (k Kind[Spec, State]) mayExist(ctx context.Context, d *cluster.Director, key string) bool {
	if value, written := d.FindWrite(k.id(key)); written {
		return value != nil
	}

	s, err := d.Snapshot(ctx)
	if err != nil {
		return true
	}

	_, exists := k.find(s, key)
	return exists
}

// readAll returns the specs of the directors that respond and have the object, by name.
func (k Kind[Spec, State]) readAll(ctx context.Context, directors []*cluster.Director, key string) map[string]Spec {
	seen := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (observation[Spec], error) {
		return k.read(ctx, d, key)
	})
	return existingSpecs(seen.Values())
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

// readDraining returns a deleted object that waits for its connections to close. It counts as existing: an interrupted
// destroy has to keep waiting, and a resource that wants the object can still take it back.
func (k Kind[Spec, State]) readDraining(ctx context.Context, d *cluster.Director, key string) (observation[Spec], error) {
	object, err := k.collection(d.Client).Get(ctx, key)
	if client.IsStatus(err, http.StatusNotFound) {
		return observation[Spec]{}, nil
	}
	if err != nil {
		return observation[Spec]{}, err
	}

	leaving := spec.Drift{Kind: k.specKind(), Name: key, Field: "leaving", Actual: "true", Want: "false"}
	return observation[Spec]{spec: object.Spec, exists: true, etag: object.ETag, kernelDrift: []spec.Drift{leaving}}, nil
}

// put writes an object and returns it as the director has stored it. It first renames the object if necessary.
func (k Kind[Spec, State]) put(ctx context.Context, d *cluster.Director, key string, v Spec,
	o client.PutOptions,
) (*spec.Object[Spec, State], error) {
	if err := k.rename(ctx, d, key, o); err != nil {
		return nil, err
	}

	object, err := k.collection(d.Client).Put(ctx, key, v, o)
	if err != nil {
		return nil, err
	}

	d.RecordWrite(k.id(key), object.Spec)
	d.SetPartners(ctx)

	// Only its partners keep a director from taking VIPs that it cannot serve.
	if k.VIPs != nil {
		d.RestorePartners(ctx)
	}
	return object, nil
}

// undo reverses this apply's write of an object.
func (k Kind[Spec, State]) undo(ctx context.Context, d *cluster.Director, key string, origin client.Origin) error {
	if err := k.collection(d.Client).Undo(ctx, key, origin); err != nil {
		return err
	}

	if object, err := k.collection(d.Client).Get(ctx, key); err == nil {
		d.RecordWrite(k.id(key), object.Spec)
	} else if client.IsStatus(err, http.StatusNotFound) {
		d.RecordWrite(k.id(key), nil)
	}
	return nil
}

// delete deletes an object, or returns why the director kept it. It succeeds if the object does not exist.
func (k Kind[Spec, State]) delete(ctx context.Context, d *cluster.Director, key string,
	o client.DeleteOptions,
) (client.Deletion, error) {
	response, err := k.collection(d.Client).Destroy(ctx, key, o)
	if err == nil {
		d.RecordWrite(k.id(key), nil)
	}
	return response, err
}
