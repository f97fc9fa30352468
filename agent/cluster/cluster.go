// Package cluster queries the status of the other directors. It connects only to the endpoints that it is given.
package cluster

import (
	"context"
	"iter"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Director is a director that can be queried. *client.Client implements it.
type Director interface {
	Status(ctx context.Context) (*spec.Status, error)
	// Events streams the events after a revision until ctx is canceled or an error occurs.
	Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error]
}

// Config configures a Cluster.
type Config struct {
	// Name is this director's name, and Self responds for it.
	Name string
	Self Director
	// Partners returns the endpoints of the others, by name.
	Partners func() spec.Partners
	// Open returns the director at an endpoint. The error explains why it cannot be queried.
	Open func(name, endpoint string) (Director, error)
}

type reader = peers.Reader

// Cluster is this director and the others.
type Cluster struct{ *reader }

// New returns a Cluster. It opens no connections.
func New(c Config) *Cluster {
	return &Cluster{peers.NewReader(peers.Config{
		Name: c.Name, Self: c.Self, Partners: c.Partners,
		Open: func(name, endpoint string) (peers.Director, error) { return c.Open(name, endpoint) },
	})}
}
