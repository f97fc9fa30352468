package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/rollout"
)

// Kind describes one kind of object on the directors: where it is in a snapshot, how the API calls it, and what
// an apply has to heed.
type Kind[Spec, State any] struct {
	SpecKind spec.Kind
	// TypeName is the name of the Terraform resource. title is its name in summaries of diagnostics.
	TypeName, Title string
	Identity        Identity
	Collection      func(*client.Client) client.Collection[Spec, State]
	Find            func(*spec.Snapshot, string) (Spec, bool)
	// Keys returns the keys of all objects of the kind.
	Keys func(*spec.Snapshot) []string
	// Rollout decides how an update reaches the directors.
	Rollout rollout.Strategy[Spec]
	// Fit checks an object against the others of a director. It is nil where only the director can tell, because the
	// check depends on its machine.
	Fit func(s *spec.Snapshot, key string, v Spec, o client.PutOptions) spec.Fit
	// Warnings returns what a user should know about an object on a director although no plan can repair it. It is nil
	// for kinds without warnings.
	Warnings func(s *spec.Snapshot, key string) spec.Warnings
	// Suppressible lists the warnings that meant can suppress. It is nil for kinds without that attribute.
	Suppressible Suppressible
	// Failure returns why an object fails on a director, or "", and what follows if it fails on all of them. It is nil
	// for kinds that are not checked.
	Failure func(s *spec.Snapshot, key string) (why, consequence string)
	// Alternative is the type name of the resource that may have made the same object, or "".
	Alternative string
	// UpdateOptions are sent with every update, to make the resource the owner of the object.
	UpdateOptions client.PutOptions
	// Drains returns the keys of the real servers that a delete of the object drains. It is nil for kinds that are
	// deleted at once.
	Drains func(key string, v Spec) []string
	// Naming is set for kinds that can be renamed in place.
	Naming Naming[Spec]
	// Rules check the object against the other objects of the same plan.
	Rules conflicts.Rules[Spec]
	// Impact warns of what clients will notice of a planned update. want has the specs by director. It may be nil.
	Impact func(ctx context.Context, c *cluster.Cluster, key string, want map[string]Spec) diag.Diagnostics
}

// NamedKind returns a kind whose objects a snapshot has by their names. what is one of them in a sentence.
func NamedKind[Spec, State any, V interface{ Desired() Spec }](kind spec.Kind, typeName, title, what string,
	collection func(*client.Client) client.Collection[Spec, State], objects func(*spec.Snapshot) map[string]V,
) Kind[Spec, State] {
	return Kind[Spec, State]{
		SpecKind: kind, TypeName: typeName, Title: title, Identity: byName(what), Collection: collection,
		Keys: func(s *spec.Snapshot) []string { return slices.Collect(maps.Keys(objects(s))) },
		Find: func(s *spec.Snapshot, key string) (Spec, bool) {
			v, ok := objects(s)[key]
			return v.Desired(), ok
		},
	}
}

func (k Kind[Spec, State]) id(key string) cluster.ObjectID {
	return cluster.ObjectID{Kind: k.SpecKind, Key: key}
}

// serversOf returns the keys of the real servers that a delete of an object drains.
func (k Kind[Spec, State]) serversOf(key string, v Spec) []string {
	if k.Drains == nil {
		return nil
	}
	return k.Drains(key, v)
}
