// Package cluster queries the status of the other directors. It connects only to the endpoints that it is given.
package cluster

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/peers"
)

// Director responds to queries. A *client.Client is one.
type Director = peers.Director

// Config is what a Cluster needs.
type Config = peers.Config

// Cluster is this director and the others.
type Cluster = peers.Reader

// New returns a Cluster that queries nobody yet.
func New(c Config) *Cluster { return peers.NewReader(c) }
