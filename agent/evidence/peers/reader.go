// Package peers is the only reader of the partners, the other directors, for the agent and its commands. It knows nothing of
// VRRP or BGP peers, but its path is part of the released API of package cluster.
//
//   - A [Directory] knows their endpoints, and keeps one client for each.
//   - A [Reader] shares concurrent reads, and transfers a snapshot only when it has changed. It holds no lock during I/O.
//   - [ReadCluster] and [ReadSnapshots] read them once, for a command.
package peers

import (
	"context"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/share"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// requestTimeout bounds the wait for the slowest director.
	requestTimeout = 4 * time.Second
	// retention is how long snapshots outlast their last use. It exceeds the usual scrape intervals.
	retention = 2 * time.Minute
)

// selfKey stands for this director among the partners' names. It sorts first.
const selfKey = ""

// Director responds to queries. A *client.Client is one.
type Director interface {
	Status(ctx context.Context) (*spec.Status, error)
	// Events returns what happens after a revision, until the context is done or an error comes.
	Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error]
	// PollSnapshot returns no snapshot if the known ETag is still current.
	PollSnapshot(ctx context.Context, known string, maxStale bool) (_ *spec.Snapshot, etag string, err error)
	// UnfinishedRevocations checks whether the director's partners accept the tokens that it has revoked.
	UnfinishedRevocations(context.Context) (spec.Warnings, error)
}

// Config is what a Reader needs.
type Config struct {
	// Name is this director's name, and Self responds for it.
	Name string
	Self Director
	// Partners returns the endpoints of the others, by name.
	Partners func() spec.Partners
	// Open returns the director at an endpoint. The error explains why it cannot be queried.
	Open func(name, endpoint string) (Director, error)
}

// Reader reads this director and the others. Its results are shared, so callers must not modify them.
type Reader struct {
	config Config

	mu sync.Mutex
	// members and watchers are by configured name, or selfKey.
	members map[string]*member
	// unused forgets the members and the verdict.
	unused *time.Timer
	// verdict is the judgment of judged, which has no statuses.
	judged  []spec.ClusterDirector
	verdict *spec.Serving

	watchers map[string]*watcher
	// subscribers counts the callers that follow the cluster. stop cancels the watchers, and linger calls it after the
	// last subscriber has left.
	subscribers int
	stop        context.CancelFunc
	linger      *time.Timer
	// changed is closed with the next change of the picture.
	changed chan struct{}
	steady  *steadyPicture

	// survey is the one that started last, and finished the newest that is done. surveys counts them.
	survey, finished *survey
	surveys          uint64
}

// NewReader returns a Reader without contacting any director.
func NewReader(c Config) *Reader {
	return &Reader{
		config:   c,
		members:  map[string]*member{},
		watchers: map[string]*watcher{},
		changed:  make(chan struct{}),
		steady:   &steadyPicture{},
	}
}

// Ask reads the status of all directors, and judges their services.
func (c *Reader) Ask(ctx context.Context) spec.Cluster { return c.ask(ctx, c.everyone()) }

func (c *Reader) ask(ctx context.Context, members []*member) spec.Cluster {
	all := each(members, func(m *member) spec.ClusterDirector { return m.readAll(ctx, Current) })
	first := spec.Cluster{Directors: all, Serving: c.judge(all)}
	if mayBeMoving(first) || mayHaveLeft(first.Serving) {
		all = readAgain(ctx, all, func(i int) spec.ClusterDirector {
			// Without a new arrival, the first read would count as new enough, and be returned again.
			return members[i].readAll(share.Arrive(ctx), Current)
		})
	}
	return spec.Cluster{Directors: all, Serving: c.judge(all)}
}

// Others returns the snapshots of the other directors by their configured names, with nil for one that cannot be read.
func (c *Reader) Others(ctx context.Context, f Freshness) serving.Cluster {
	return c.OthersUntil(ctx, f, func(serving.Cluster) bool { return false })
}

// OthersUntil is Others for a caller that must not wait for a dead director. It returns early if the snapshots so far are enough.
func (c *Reader) OthersUntil(ctx context.Context, f Freshness, enough func(serving.Cluster) bool) serving.Cluster {
	type response struct {
		name     string
		snapshot *spec.Snapshot
	}

	members := c.everyone()[1:]
	others := serving.Cluster{}
	responses := make(chan response, len(members))
	for _, m := range members {
		others[m.name] = nil
		go func() { responses <- response{m.name, m.readSnapshot(ctx, f).Snapshot} }()
	}

	for outstanding := len(members) - 1; outstanding >= 0; outstanding-- {
		r := <-responses
		others[r.name] = r.snapshot
		if outstanding > 0 && enough(others) {
			break
		}
	}
	return others
}

// Statuses returns the status of each other director, without traffic counters.
func (c *Reader) Statuses(ctx context.Context) []spec.ClusterDirector {
	ctx = client.OmitTraffic(ctx, true)
	return each(c.everyone()[1:], func(m *member) spec.ClusterDirector { return m.readStatus(ctx) })
}

// each reads directors concurrently.
func each(members []*member, read func(*member) spec.ClusterDirector) []spec.ClusterDirector {
	all := make([]spec.ClusterDirector, len(members))
	var reading sync.WaitGroup
	for i, m := range members {
		reading.Go(func() { all[i] = read(m) })
	}
	reading.Wait()
	return all
}

// everyone returns this director, and then the others by name.
func (c *Reader) everyone() []*member {
	partners := c.config.Partners()

	all := []*member{c.member(selfKey, "")}
	for _, name := range slices.Sorted(maps.Keys(partners)) {
		all = append(all, c.member(name, partners[name]))
	}
	return all
}

func (c *Reader) member(name, endpoint string) *member {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.unused == nil {
		c.unused = time.AfterFunc(retention, c.forgetSnapshots)
	}
	c.unused.Reset(retention)

	if m := c.members[name]; m != nil && m.endpoint == endpoint {
		return m
	}

	m := &member{name: name, endpoint: endpoint, open: func() (Director, error) { return c.config.Open(name, endpoint) }}
	if name == selfKey {
		m.name = c.config.Name
		m.open = func() (Director, error) { return c.config.Self, nil }
	}
	c.members[name] = m

	return m
}

// judge returns the verdict on some directors. It reuses the last one if their snapshots are unchanged.
func (c *Reader) judge(directors []spec.ClusterDirector) *spec.Serving {
	directors = slices.Clone(directors)
	for i := range directors {
		directors[i].Status, directors[i].Events = nil, nil
	}

	c.mu.Lock()
	judged, verdict := c.judged, c.verdict
	c.mu.Unlock()

	// An unchanged snapshot is the same pointer, so the comparison is cheap.
	unchanged := func(a, b spec.ClusterDirector) bool {
		sameDirector := a.Name == b.Name && a.Endpoint == b.Endpoint
		return sameDirector && a.Snapshot == b.Snapshot && a.Error == b.Error
	}
	if slices.EqualFunc(judged, directors, unchanged) {
		return verdict
	}

	verdict = rules.Report(directors)

	c.mu.Lock()
	defer c.mu.Unlock()
	c.judged, c.verdict = directors, verdict
	return verdict
}

func (c *Reader) forgetSnapshots() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.members, c.judged, c.verdict = map[string]*member{}, nil, nil
}

// Close stops all watchers immediately.
func (c *Reader) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopWatchers()
}
