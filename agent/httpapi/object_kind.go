package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/change/ownership"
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
	keepSecrets     bool // keep omitted secrets even without a version; a missing one is an error
	resource        ownership.Resource
}

func (k objectKind[Spec, State]) get(ctx context.Context, a *api, key string) (*objectOutput[Spec, State], error) {
	d := a.store.Desired()
	v, ok := k.Find(d, key)
	if !ok && k.draining != nil {
		if v, ok = k.draining(d, key); !ok { // its virtual server may have been renamed
			current := d.CurrentKey(k.Kind, key)
			if v, ok = k.draining(d, current); ok {
				key = current
			}
		}
	}
	if !ok {
		return nil, noSuchObject(k.Kind, key)
	}
	a.director.Refresh(ctx)
	return k.answer(a.director.StatusOf(ctx, k.Kind, key), http.StatusOK, key, v), nil
}

// checkPreconditions checks If-Match and If-None-Match (RFC 9110 §13). A retry must not fail because the first request
// succeeded. So an equal spec matches, and so does an object that was created with the same idempotency key.
func checkPreconditions(d spec.Desired, of spec.Kind, key string, r request, exists, equal bool, before any) *problem {
	if exists && !d.CreatedBy(of, key, r.idempotencyKey, time.Now()) && !r.resource.MayTakeOver(d, of, key, equal, time.Now()) {
		if err := checkIfNoneMatch(of, key, r, before); err != nil {
			return err
		}
	}
	if equal {
		return nil
	}
	return checkIfMatch(of, key, r, exists, before)
}

func checkIfNoneMatch(of spec.Kind, key string, r request, before any) *problem {
	switch {
	case r.ifNoneMatch == "" || !r.ifNoneMatch.hasWeak(spec.ETag(before)):
		return nil
	case r.ifNoneMatch == "*":
		return newProblem(http.StatusPreconditionFailed, fmt.Sprintf("%s %q already exists", of, key), nil)
	}
	return newProblem(http.StatusPreconditionFailed,
		fmt.Sprintf("%s %q still matches If-None-Match", of, key), nil)
}

func checkIfMatch(of spec.Kind, key string, r request, exists bool, before any) *problem {
	if r.ifMatch == "" || exists && r.ifMatch.hasStrong(spec.ETag(before)) {
		return nil
	}
	return newProblem(http.StatusPreconditionFailed,
		fmt.Sprintf("%s %q has changed since you read it: read it again", of, key), nil)
}

// capacity avoids recounting all objects on every create.
type capacity struct {
	// most is the limit at the last count, and room is a lower bound on how many objects can still be added.
	most, room int
}

// addedObjects returns by how much some changes raise the number of objects.
func addedObjects(d spec.Desired, changes []spec.Change) (more int) {
	stored := map[spec.Subject]bool{} // a rename followed by an update changes an object twice
	for _, c := range changes {
		exists, counts := d.Has(c.Kind, c.Key)
		if earlier, repeated := stored[c.Kind.Named(c.Key)]; repeated {
			exists = earlier
		}
		stored[c.Kind.Named(c.Key)] = c.Value != nil
		switch {
		case counts && c.Value != nil && !exists:
			more++
		case counts && c.Value == nil && exists:
			more--
		}
	}
	return more
}

// checkCapacity rejects changes that raise the number of objects above the limit. It is called within Store.Update.
func (a *api) checkCapacity(d spec.Desired, changes []spec.Change) error {
	more := addedObjects(d, changes)
	if more <= 0 || a.maxObjects == nil {
		return nil
	}
	most := a.maxObjects()
	if most <= 0 {
		return nil
	}
	if a.capacity.most == most && a.capacity.room >= more {
		a.capacity.room -= more
		return nil
	}
	n := d.Objects()
	a.capacity = capacity{most, max(0, most-n-more)}
	if n+more > most {
		return newProblem(http.StatusInsufficientStorage, fmt.Sprintf(
			"this director has %d objects, and its limit is %d: raise limits.objects in agent.hcl", n, most), nil)
	}
	return nil
}

func (k objectKind[Spec, State]) answer(now spec.Status, status int, key string, v Spec) *objectOutput[Spec, State] {
	etag := spec.ETag(v)
	return &objectOutput[Spec, State]{
		Status: status,
		ETag:   etag,
		Body:   spec.Object[Spec, State]{Spec: v, Status: k.State(now, key), ETag: etag},
	}
}
