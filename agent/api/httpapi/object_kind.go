package httpapi

import (
	"context"
	"net/http"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// objectKind adds to a kind's descriptor how the API writes its objects. Most kinds need none of the additions.
type objectKind[Spec, State any] struct {
	*spec.Descriptor[Spec, State]
	// prepare makes the additional changes that a request implies, such as dissolving a group. It may be nil.
	prepare func(d spec.Desired, key string, v Spec, r request) (spec.Desired, []spec.Change)
	// fit replaces the Fit of the descriptor where the result depends on the request. It may be nil.
	fit func(d spec.Desired, key string, v Spec, r request) spec.Fit
	// putChanges and deleteChanges return the changes that put and delete an object. If they are nil, only the object itself
	// changes.
	putChanges    func(d spec.Desired, key string, v Spec) []spec.Change
	deleteChanges func(d spec.Desired, key string, r request) ([]spec.Change, error)
	// lookUp reads what a valid object refers to outside the director. A result other than nil replaces putChanges. It may be nil.
	lookUp func(ctx context.Context, key string, v Spec) Lookup
	// remains returns why a part of the object outlasts deleteChanges. It may be nil.
	remains func(d spec.Desired, key string, r request) spec.KeptReason
	// isComplete reports whether an object with an equal spec is stored completely, so that a PUT changes nothing. nil
	// means that it always is.
	isComplete func(d spec.Desired, key string) bool
	// maxBody bounds the body of a PUT in bytes; 0 means MaxBody.
	maxBody int64
	// draining returns an object that was deleted and is still draining. It is nil for kinds that do not drain.
	draining func(d spec.Desired, key string) (Spec, bool)
}

// request holds the parameters and headers of a PUT or DELETE.
type request struct {
	dryRun, cascade bool
	verify          bool
	ungroup         bool           // of a real server: dissolves the group that owns it
	drain           *spec.Duration // drain timeout of a delete; nil uses the spec's
	hold            string         // of a VRRP instance: a duration, or ""
	elsewhere       []string       // of an anycast address: peers that this director may lack
	sharedVIPs      []netip.Addr   // addresses that another object may have too
	trackersMayFail bool
	ifMatch         entityTags
	ifNoneMatch     entityTags
	idempotencyKey  string
	keepSecrets     bool // a version without a stored secret is an error
	resource        ownership.Resource
}

// hasResource reports whether the request comes from a Terraform resource.
func (r request) hasResource() bool { return r.resource.ID != "" }

// isCreate reports whether a PUT is intended to create its object.
func (r request) isCreate() bool { return r.ifNoneMatch != "" }

// get returns an object with its current status. A deleted object is found for as long as it drains.
func (k objectKind[Spec, State]) get(ctx context.Context, a *api, key string) (*objectOutput[Spec, State], error) {
	v, currentKey, found := k.findEvenIfDraining(a.store.Desired(), key)
	if !found {
		return nil, noSuchObject(k.Kind, key)
	}

	a.director.Refresh(ctx)
	return k.output(a.director.StatusOf(ctx, k.Kind, currentKey), http.StatusOK, currentKey, v), nil
}

func (k objectKind[Spec, State]) findEvenIfDraining(d spec.Desired, key string) (v Spec, currentKey string, found bool) {
	v, found = k.Find(d, key)
	if found || k.draining == nil {
		return v, key, found
	}

	v, found = k.draining(d, key)
	if found {
		return v, key, true
	}

	// The virtual server of a draining object may have been renamed.
	currentKey = d.CurrentKey(k.Kind, key)
	v, found = k.draining(d, currentKey)
	return v, currentKey, found
}

// output returns the response that carries an object and its part of the director's status.
func (k objectKind[Spec, State]) output(now spec.Status, status int, key string, v Spec) *objectOutput[Spec, State] {
	etag := spec.ETag(v)
	return &objectOutput[Spec, State]{
		Status: status,
		ETag:   etag,
		Body:   spec.Object[Spec, State]{Spec: v, Status: k.State(now, key), ETag: etag},
	}
}
