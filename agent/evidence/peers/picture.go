package peers

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// lingering is how long the watchers keep running after the last subscriber has left, because it may be reloading the page.
const lingering = 30 * time.Second

// Follow keeps the picture fresh until leave is called.
func (c *Reader) Follow() (leave func()) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.subscribers++
	if c.stop == nil {
		var ctx context.Context
		ctx, c.stop = context.WithCancel(context.Background())
		go c.runWatchers(ctx)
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

// endUnwatched stops the watchers unless a subscriber has returned.
func (c *Reader) endUnwatched() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.subscribers == 0 {
		c.stopWatchers()
	}
}

// stopWatchers requires c.mu.
func (c *Reader) stopWatchers() {
	if c.stop != nil {
		c.stop()
		c.stop = nil
		clear(c.watchers)
		c.steady = &steadyPicture{}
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
	changed = c.changed
	complete := c.watchers[selfKey] != nil
	for _, name := range slices.Sorted(maps.Keys(c.watchers)) {
		seen := c.watchers[name].seen
		picture.Directors = append(picture.Directors, seen)
		complete = complete && seen.Name != ""
	}
	c.mu.Unlock()

	if !complete {
		return spec.Cluster{}, changed
	}
	picture.Serving = c.judge(picture.Directors)
	return c.withoutMove(picture), changed
}

// runWatchers keeps a watcher running for this director and for each of its current partners.
func (c *Reader) runWatchers(ctx context.Context) {
	cancels := map[string]context.CancelFunc{}
	endpoints := spec.Partners{}
	begin := func(name, endpoint string) {
		one, end := context.WithCancel(ctx)
		cancels[name], endpoints[name] = end, endpoint
		w := &watcher{member: func() *member { return c.member(name, endpoint) }, woken: make(chan struct{}, 1)}

		c.mu.Lock()
		if ctx.Err() == nil {
			c.watchers[name] = w
			c.expirePicture()
		}
		c.mu.Unlock()

		go w.run(one, func(seen spec.ClusterDirector) { c.publish(name, w, seen) })
	}

	for {
		partners := c.config.Partners()
		for name, end := range cancels {
			endpoint, known := partners[name]
			outdated := !known || endpoint != endpoints[name]
			if name != selfKey && outdated {
				end()
				delete(cancels, name)
				c.forget(name)
			}
		}

		for name, endpoint := range partners {
			if _, watched := cancels[name]; !watched {
				begin(name, endpoint)
			}
		}

		// This director comes last, because its watcher marks the picture as complete.
		if _, watched := cancels[selfKey]; !watched {
			begin(selfKey, "")
		}

		select {
		case <-ctx.Done():
			return
		case <-housekeeping.Next(pollInterval):
		}
	}
}

// publish records a director's status, unless it is no longer watched.
func (c *Reader) publish(name string, w *watcher, seen spec.ClusterDirector) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.watchers[name] != w {
		return
	}
	w.seen = seen
	c.expirePicture()
}

func (c *Reader) forget(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.watchers, name)
	c.expirePicture()
}
