package detour

import (
	"context"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
)

// A count may lag by lagFactor times the duration of a list, which bounds the share of time spent on lists. maxLag is well
// below the second after which a count of zero ends a drain.
const lagFactor, maxLag = 10, 250 * time.Millisecond

// census lets all drains share one list of connections, because the kernel visits every socket even for a single VIP.
//
// byAddress has all connections that were open from began to ended. It is dropped when no drain is left.
type census struct {
	list func() (connections, error)

	mu           sync.Mutex
	byAddress    map[netip.Addr]connections
	began, ended time.Time
}

func listConnections() (c connections, err error) {
	if c.sockets, err = sockdiag.All(); err != nil {
		return c, explain(err, "CONFIG_INET_DIAG", socketsModule)
	}
	c.published, err = conntrack.Published(context.Background())
	return c, err
}

// since returns the connections of some VIPs from a list that began after a time. With an error, it returns those it has found.
func (c *census) since(earliest time.Time, vips map[netip.Addr]bool) (_ connections, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if !c.began.After(earliest) {
		err = c.take()
	}
	return c.of(vips), err
}

// recent is since for callers that tolerate a lag.
func (c *census) recent(vips map[netip.Addr]bool) (_ connections, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if time.Since(c.ended) >= min(lagFactor*c.ended.Sub(c.began), maxLag) {
		err = c.take()
	}
	return c.of(vips), err
}

func (c *census) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byAddress, c.began, c.ended = nil, time.Time{}, time.Time{}
}

func (c *census) take() error {
	began := time.Now()
	all, err := c.list()

	c.byAddress = map[netip.Addr]connections{}
	for _, s := range all.sockets {
		group := c.byAddress[s.Local.Addr()]
		group.sockets = append(group.sockets, s)
		c.byAddress[s.Local.Addr()] = group
	}
	for _, e := range all.published {
		group := c.byAddress[e.Virtual.Addr()]
		group.published = append(group.published, e)
		c.byAddress[e.Virtual.Addr()] = group
	}

	c.began, c.ended = began, time.Now()
	if err != nil {
		c.began, c.ended = time.Time{}, time.Time{} // a partial list is not shared
	}
	return err
}

func (c *census) of(vips map[netip.Addr]bool) connections {
	found := connections{listed: c.began}
	for vip := range vips {
		found.sockets = append(found.sockets, c.byAddress[vip].sockets...)
		found.published = append(found.published, c.byAddress[vip].published...)
	}
	return found
}
