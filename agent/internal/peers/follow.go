package peers

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/daemon/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// lingering is how long the cluster is followed after the last one has left, who may be loading the page again.
const lingering = 30 * time.Second

// Follow keeps the picture fresh until leave is called.
func (c *Reader) Follow() (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.subscribers++
	if c.stop == nil {
		var ctx context.Context
		ctx, c.stop = context.WithCancel(context.Background())
		go c.follow(ctx)
	}
	return sync.OnceFunc(func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.subscribers--
		if c.linger != nil {
			c.linger.Stop()
		}
		c.linger = time.AfterFunc(lingering, c.endUnwatched)
	})
}

// endUnwatched stops following unless a reader has returned.
func (c *Reader) endUnwatched() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.subscribers == 0 {
		c.stopFollowing()
	}
}

// stopFollowing requires c.mu.
func (c *Reader) stopFollowing() {
	if c.stop != nil {
		c.stop()
		c.stop = nil
		clear(c.followers)
		c.expirePicture()
	}
}

// expirePicture must follow every change of the picture, because pages cache it until then. It requires c.mu.
func (c *Reader) expirePicture() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// Picture returns the current view of the cluster, and a channel that is closed when it changes. It has no directors until
// each has responded or failed once, because a partial view could look healthy.
func (c *Reader) Picture() (picture spec.Cluster, changed <-chan struct{}) {
	c.mu.Lock()
	complete, changed := c.followers[""] != nil, c.changed
	for _, name := range slices.Sorted(maps.Keys(c.followers)) {
		seen := c.followers[name].seen
		picture.Directors, complete = append(picture.Directors, seen), complete && seen.Name != ""
	}
	c.mu.Unlock()
	if !complete {
		return spec.Cluster{}, changed
	}
	picture.Serving = c.judge(picture.Directors)
	return picture, changed
}

// follow follows this director and its current partners.
func (c *Reader) follow(ctx context.Context) {
	cancels := map[string]context.CancelFunc{}
	endpoints := spec.Partners{}
	begin := func(name, endpoint string) {
		one, end := context.WithCancel(ctx)
		cancels[name], endpoints[name] = end, endpoint
		f := &follower{member: func() *member { return c.member(name, endpoint) }, woken: make(chan struct{}, 1)}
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
		for name, end := range cancels {
			if endpoint, still := partners[name]; name != "" && (!still || endpoint != endpoints[name]) {
				end()
				delete(cancels, name)
				c.forget(name)
			}
		}
		for name, endpoint := range partners {
			if _, followed := cancels[name]; !followed {
				begin(name, endpoint)
			}
		}
		if _, followed := cancels[""]; !followed { // last, so that no picture lacks a partner
			begin("", "")
		}
		select {
		case <-ctx.Done():
			return
		case <-housekeeping.Next(pollInterval):
		}
	}
}

// publish records a director's status, unless it is no longer followed.
func (c *Reader) publish(name string, f *follower, seen spec.ClusterDirector) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.followers[name] != f {
		return
	}
	f.seen = seen
	c.expirePicture()
}

func (c *Reader) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.followers, name)
	c.expirePicture()
}
