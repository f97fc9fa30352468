// Package cluster queries the status of the other directors while it has subscribers.
//
// It connects only to the endpoints that it is given, and knows neither their source nor the consumers of the results.
package cluster

import (
	"context"
	"iter"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Director is asked what it does. A *client.Client is one.
type Director interface {
	Status(ctx context.Context) (*spec.Status, error)
	// Events returns what happens after a revision, until the context ends or an error comes.
	Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error]
}

// snapshotter is a Director that also has snapshots, without which its services cannot be judged.
type snapshotter interface {
	Snapshot(ctx context.Context) (*spec.Snapshot, error)
}

// Config is what a Cluster needs.
type Config struct {
	// Name is this director's name, and Self answers for it.
	Name string
	Self Director
	// Partners returns the endpoints of the others, by name.
	Partners func() spec.Partners
	// Open returns the director at an endpoint. The error says why it cannot be asked.
	Open func(name, endpoint string) (Director, error)
}

// Cluster is this director and the others.
type Cluster struct {
	config Config

	mu sync.Mutex
	// lookers counts those who follow. stop ends the following.
	lookers int
	stop    context.CancelFunc
	// linger ends the following after the last one has left.
	linger *time.Timer
	// followers are by name; the one of this director has the name "".
	followers map[string]*follower
	// changed is closed with the next change.
	changed chan struct{}
	// survey is the one that started last, and finished the newest that is done. surveys counts them.
	survey, finished *survey
	surveys          uint64
}

// New returns a Cluster that asks nobody yet.
func New(c Config) *Cluster {
	return &Cluster{config: c, followers: map[string]*follower{}, changed: make(chan struct{})}
}

// askTimeout bounds the wait for the slowest director.
const askTimeout = 4 * time.Second

// Ask asks all directors once, at the same time.
func (c *Cluster) Ask(ctx context.Context) spec.Cluster {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	partners := c.config.Partners()
	names := slices.Sorted(maps.Keys(partners))
	all := make([]spec.ClusterDirector, 1+len(names))
	var asking sync.WaitGroup
	asking.Go(func() { all[0] = ask(ctx, c.config.Name, "", c.config.Self, nil) })
	for i, name := range names {
		asking.Go(func() {
			d, err := c.config.Open(name, partners[name])
			defer release(d, err)
			all[1+i] = ask(ctx, name, partners[name], d, err)
		})
	}
	asking.Wait()
	return spec.Cluster{Directors: all, Serving: serving.Report(all)}
}

// ask returns what a director does. err is why it cannot be asked.
func ask(ctx context.Context, name, endpoint string, d Director, err error) spec.ClusterDirector {
	answer := spec.ClusterDirector{Name: name, Endpoint: endpoint, NoAccess: err != nil}
	if err == nil {
		answer.Status, err = d.Status(ctx)
	}
	if err != nil {
		answer.Error, answer.NoAccess = reason(err), answer.NoAccess || isDenied(err)
		return answer
	}
	answer.Name = answer.Status.Name
	return withSnapshot(ctx, answer, d)
}

func withSnapshot(ctx context.Context, answer spec.ClusterDirector, d Director) spec.ClusterDirector {
	source, ok := d.(snapshotter)
	if !ok {
		answer.NoAccess = true
		return answer
	}
	var err error
	if answer.Snapshot, err = source.Snapshot(ctx); err != nil {
		answer.Error, answer.NoAccess = reason(err), isDenied(err)
		return answer
	}
	answer.Name = answer.Snapshot.Name
	return answer
}

// release closes the connections of a director that Config.Open has returned.
func release(d Director, openErr error) {
	if closer, ok := d.(interface{ Close() }); ok && openErr == nil {
		closer.Close()
	}
}

// lingering is how long the cluster is followed after the last one has left, who may be loading the page again.
const lingering = 30 * time.Second

// Follow keeps the picture fresh until leave is called.
func (c *Cluster) Follow() (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lookers++
	if c.stop == nil {
		var ctx context.Context
		ctx, c.stop = context.WithCancel(context.Background())
		go c.follow(ctx)
	}
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.lookers--
		if c.linger != nil {
			c.linger.Stop()
		}
		c.linger = time.AfterFunc(lingering, c.endUnwatched)
	})
}

// endUnwatched ends the following unless somebody has come back.
func (c *Cluster) endUnwatched() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lookers == 0 {
		c.stopFollowing()
	}
}

// Close ends the following at once.
func (c *Cluster) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopFollowing()
}

// stopFollowing requires c.mu.
func (c *Cluster) stopFollowing() {
	if c.stop != nil {
		c.stop()
		c.stop = nil
		clear(c.followers)
		c.expirePicture()
	}
}

// expirePicture must follow every change of the picture, because pages cache it until then. It requires c.mu.
func (c *Cluster) expirePicture() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// Picture returns what is known of the cluster, and a channel that is closed when there is more. It has no directors
// until each has responded or failed once, because a part of the cluster could look well.
func (c *Cluster) Picture() (picture spec.Cluster, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.followers[""] == nil {
		return picture, c.changed
	}
	for _, name := range slices.Sorted(maps.Keys(c.followers)) {
		seen := c.followers[name].seen
		if seen.Name == "" {
			return spec.Cluster{}, c.changed
		}
		picture.Directors = append(picture.Directors, seen)
	}
	return picture, c.changed
}

// partnersInterval is how often the list of partners is looked at.
const partnersInterval = time.Second

// follow follows this director and its partners, whoever these are at the time.
func (c *Cluster) follow(ctx context.Context) {
	look := time.NewTicker(partnersInterval)
	defer look.Stop()
	ends := map[string]context.CancelFunc{}
	endpoints := spec.Partners{}
	begin := func(name, endpoint string, open func() (Director, error)) {
		one, end := context.WithCancel(ctx)
		ends[name], endpoints[name] = end, endpoint
		f := &follower{name: name, endpoint: endpoint, open: open, woken: make(chan struct{}, 1)}
		if name == "" {
			f.name = c.config.Name
		}
		c.mu.Lock()
		if ctx.Err() == nil {
			c.followers[name] = f
			c.expirePicture()
		}
		c.mu.Unlock()
		go f.run(one, func(seen spec.ClusterDirector) { c.publish(name, f, seen) })
	}
	for {
		partners := c.config.Partners()
		for name, end := range ends {
			if endpoint, still := partners[name]; name != "" && (!still || endpoint != endpoints[name]) {
				end()
				delete(ends, name)
				c.forget(name)
			}
		}
		for name, endpoint := range partners {
			if _, followed := ends[name]; !followed {
				begin(name, endpoint, func() (Director, error) { return c.config.Open(name, endpoint) })
			}
		}
		if _, followed := ends[""]; !followed { // last, so that no picture lacks a partner
			begin("", "", func() (Director, error) { return c.config.Self, nil })
		}
		select {
		case <-ctx.Done():
			for _, end := range ends {
				end()
			}
			return
		case <-look.C:
		}
	}
}

// publish notes what a director does, unless it is followed no more.
func (c *Cluster) publish(name string, f *follower, seen spec.ClusterDirector) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.followers[name] != f {
		return
	}
	f.seen = seen
	c.expirePicture()
}

func (c *Cluster) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.followers, name)
	c.expirePicture()
}
