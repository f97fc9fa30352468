// Package readiness decides when a director may take traffic from a working peer. It never delays a takeover from a failed
// one. docs/decisions/readiness.md has the design.
package readiness

import (
	"context"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// A waiting instance is judged again after a tenth of its wait so far, within these limits.
	minPoll, maxPoll = 250 * time.Millisecond, 5 * time.Second
	// askTimeout is less than a backup waits with the default advertisement interval.
	askTimeout = 2 * time.Second
	// fillPause is the silence after which an apply to an empty director counts as finished.
	fillPause = 3 * time.Second
)

// Instances are the VRRP instances. *vrrp.Engine implements it.
type Instances interface {
	Preempting() map[string]time.Duration
	SetReadiness(name, reason string)
}

// Config is what a Gate needs. All fields are required.
type Config struct {
	Instances Instances
	// Self returns this director's snapshot, and Others those of the others, with nil for one that does not respond.
	Self   func(context.Context) *spec.Snapshot
	Others func(context.Context) serving.Cluster
	// Connections returns the state of connection sync.
	Connections func() connsync.State
}

// Gate judges the instances that want to preempt. It does no work while there are none.
type Gate struct {
	Config
	wake chan struct{}

	mu sync.Mutex
	// empty means that the director has no real server. fillingUntil is when its first apply counts as finished.
	empty        bool
	fillingUntil time.Time
}

// New returns a Gate that does nothing before Run.
func New(c Config) *Gate { return &Gate{Config: c, wake: make(chan struct{}, 1)} }

// Trigger says that an answer may have changed. It does not block.
func (g *Gate) Trigger() {
	select {
	case g.wake <- struct{}{}:
	default:
	}
}

// NoteServices takes each new desired state. written means that a virtual server or its real servers have changed.
func (g *Gate) NoteServices(d spec.Desired, written bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if written && (g.empty || time.Now().Before(g.fillingUntil)) {
		g.fillingUntil = time.Now().Add(fillPause)
		g.Trigger()
	}
	g.empty = true
	for range d.RealServers.All() {
		g.empty = false
		break
	}
}

func (g *Gate) filling() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return time.Now().Before(g.fillingUntil)
}

// Run works until the context ends.
func (g *Gate) Run(ctx context.Context) error {
	for {
		var poll <-chan time.Time
		if again := g.judge(ctx); again > 0 {
			poll = time.After(again)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-g.wake:
		case <-poll:
		}
	}
}

// judge answers all preempting instances, and returns when to do so again, or 0.
func (g *Gate) judge(ctx context.Context) (again time.Duration) {
	preempting := g.Instances.Preempting()
	if len(preempting) == 0 {
		return 0
	}
	f := g.facts(ctx)
	again = maxPoll
	for name, waited := range preempting {
		g.Instances.SetReadiness(name, f.obstacle(name, waited))
		again = min(again, max(minPoll, waited/10))
	}
	return again
}

func (g *Gate) facts(ctx context.Context) facts {
	asking, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	others := g.Others(asking)
	return facts{others: others, own: g.Self(ctx), filling: g.filling(), connections: g.Connections()}
}
