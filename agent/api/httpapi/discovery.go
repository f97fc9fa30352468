package httpapi

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Lookup is a PUT together with the external data that it depends on.
type Lookup interface {
	// Changes returns what the PUT stores.
	Changes(d spec.Desired, verify bool) ([]spec.Change, error)
	// Warnings returns the problems of the data.
	Warnings(stored spec.Desired) spec.Warnings
}

// Discover looks up the servers of a valid rule.
type Discover func(ctx context.Context, service string, rule *spec.Discovery) Lookup

func (discover Discover) lookUp(ctx context.Context, service string, v spec.RealServerGroup) Lookup {
	switch {
	case v.Discovery == nil:
		return nil
	case !callerOf(ctx).writesAll():
		// A dry run without the write scope must not choose where the agent connects.
		return noLookup{}
	}
	return discover(ctx, service, v.Discovery)
}

// noLookup changes nothing.
type noLookup struct{}

func (noLookup) Changes(spec.Desired, bool) ([]spec.Change, error) { return nil, nil }
func (noLookup) Warnings(spec.Desired) spec.Warnings               { return nil }
