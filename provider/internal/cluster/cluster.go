// Package cluster holds the directors of a provider block. It calls them in parallel, and shares one snapshot of each
// among all resources.
package cluster

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
)

// UnreachablePolicy specifies what a plan or an apply does when a director does not respond.
type UnreachablePolicy string

// The values of on_unreachable.
const (
	UnreachableIsError   UnreachablePolicy = "error"
	UnreachableIsWarning UnreachablePolicy = "warn"
)

// UnmanagedPolicy specifies how a plan reports objects that no resource manages.
type UnmanagedPolicy string

// The values of on_unmanaged.
const (
	UnmanagedIsWarning UnmanagedPolicy = "warn"
	UnmanagedIsDrift   UnmanagedPolicy = "drift"
	UnmanagedIsIgnored UnmanagedPolicy = "ignore"
)

// Cluster is the directors of one provider block.
type Cluster struct {
	Directors     map[string]*Director
	OnUnreachable UnreachablePolicy
	OnUnmanaged   UnmanagedPolicy
	AdoptExisting bool
	// Wait is how long an apply waits for new directors.
	Wait time.Duration
	// Verify has the directors try each change before they store it.
	Verify bool
	Origin client.Origin
	// AnnounceTimeout is how long a director may take to announce an address again.
	AnnounceTimeout time.Duration
	// DrainLock is held while an action or a rollout decides to take a server out.
	DrainLock longlock.Mutex
	// FailoverLock is held while directors leave an anycast address or restart BGP sessions, since each counts on the others.
	FailoverLock longlock.Mutex

	warned struct {
		mu    sync.Mutex
		texts map[string]bool
	}
}

// DirectorNames returns the names of all directors, sorted.
func (c *Cluster) DirectorNames() []string { return slices.Sorted(maps.Keys(c.Directors)) }

// Find returns the directors with these names, and the names that the cluster does not have.
func (c *Cluster) Find(names []string) (directors []*Director, unknown []string) {
	for _, name := range names {
		if d, ok := c.Directors[name]; ok {
			directors = append(directors, d)
		} else {
			unknown = append(unknown, name)
		}
	}
	return directors, unknown
}

// HasWritten reports whether this provider instance has written anything. If so, Terraform is applying: a plan has an
// instance of its own, which writes nothing.
func (c *Cluster) HasWritten() bool {
	for _, d := range c.Directors {
		d.mu.Lock()
		wrote := len(d.written) > 0
		d.mu.Unlock()
		if wrote {
			return true
		}
	}
	return false
}

// PlanID returns the ID of the plan that this provider instance makes.
func (c *Cluster) PlanID() string { return c.Origin.Replan }

// Names returns those of some directors.
func Names(directors []*Director) (names []string) {
	for _, d := range directors {
		names = append(names, d.Name)
	}
	return names
}
