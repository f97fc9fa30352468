// Package impact totals what a plan costs clients across resources: the servers and connections that it drains.
package impact

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// Drains collects the real servers that a plan takes away. Terraform plans one resource at a time and does not say
// which is the last, so the first one waits a moment for the others, and speaks for all.
type Drains struct {
	cluster   *cluster.Cluster
	transfers *ownership.Transfers

	mu sync.Mutex
	// from has the directors that lose a server, by its key.
	from map[string][]string
	// last is when the last one came, and collecting says that somebody waits for more.
	last       time.Time
	collecting bool
	// deadline is when a plan stops waiting.
	deadline time.Time
}

const (
	// quietTime without another server ends the collection.
	quietTime = 100 * time.Millisecond
	// maxQuietWait bounds how long a plan waits in all.
	maxQuietWait = time.Second
)

// NewDrains returns an empty collection.
func NewDrains(c *cluster.Cluster, transfers *ownership.Transfers) *Drains {
	return &Drains{cluster: c, transfers: transfers}
}

// Add records servers that a director loses.
func (l *Drains) Add(director string, servers ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.from == nil {
		l.from = map[string][]string{}
	}
	for _, key := range servers {
		l.from[key] = append(l.from[key], director)
	}
	if len(servers) > 0 {
		l.last = time.Now()
	}
}

// collect returns the servers once no more come; nil if there are none, or if another resource collects them.
func (l *Drains) collect(ctx context.Context) map[string][]string {
	l.mu.Lock()
	if l.collecting || len(l.from) == 0 {
		l.mu.Unlock()
		return nil
	}
	l.collecting = true
	if l.deadline.IsZero() {
		l.deadline = time.Now().Add(maxQuietWait)
	}
	for {
		until := l.last.Add(quietTime)
		if until.After(l.deadline) {
			until = l.deadline
		}
		wait := time.Until(until)
		if wait <= 0 || ctx.Err() != nil {
			break
		}
		l.mu.Unlock()
		time.Sleep(wait)
		l.mu.Lock()
	}
	defer l.mu.Unlock()
	all := l.from
	l.from, l.collecting = nil, false
	return all
}

// Warn says how many connections have to end before the servers that a plan takes away are gone. Servers that pass
// to another resource stay.
func (l *Drains) Warn(ctx context.Context, diags *diag.Diagnostics) {
	leaving := l.collect(ctx)
	if len(leaving) == 0 || l.cluster.HasWritten() {
		return
	}
	names := map[string]bool{}
	for _, from := range leaving {
		for _, name := range from {
			names[name] = true
		}
	}
	directors, _ := l.cluster.Find(slices.Sorted(maps.Keys(names)))
	seen := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (*spec.Status, error) {
		return d.Client.Status(ctx)
	}).Values() // what a director does not tell is left out: the plan is none the worse for it
	servers, connections := 0, uint64(0)
	for key, from := range leaving {
		most := uint64(0) // directors that tell each other of connections all count them
		for _, name := range from {
			if status := seen[name]; status != nil {
				most = max(most, connectionsOf(status, key))
			}
		}
		if most > 0 && !l.transfers.AwaitTransfer(from[0], cluster.ObjectID{Kind: spec.KindRealServer, Key: key},
			cluster.ObjectID{Kind: spec.KindRealServerGroup, Key: cluster.NameIn(key)}) {
			servers, connections = servers+1, connections+most
		}
	}
	if servers > 0 {
		diags.AddWarning(fmt.Sprintf("This Plan Drains %s With %s", count(servers, "Server"), count(connections, "Connection")),
			"The apply waits until they have ended, as long as drain_timeout says.")
	}
}

// connectionsOf returns how many connections a real server has on a director.
func connectionsOf(s *spec.Status, key string) uint64 {
	k, err := spec.ParseServerKey(key)
	if err != nil {
		return 0
	}
	service := s.VirtualServers[k.VirtualServer]
	server := service.RealServers[k.Address.String()]
	n := server.ActiveConnections
	if service.Identity.Protocol == spec.UDP || service.Identity.FirewallMark != 0 { // the kernel counts these as inactive
		n += server.InactiveConnections
	}
	return n
}

func count[N int | uint64](n N, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}
