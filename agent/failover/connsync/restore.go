package connsync

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// A director's kernel lacks the connections of a server that was out of its table. With expire_nodest_conn, the removal deletes
// them, even if only this backup's health check has failed. Derived sync also withholds those that arrive meanwhile. So the cache
// restores them when the server returns, unless the active director has ended them too.

// slotsPerLock bounds how long a search of the cache holds the session's lock.
const slotsPerLock = 4096

// restores is the pending work on the cache. session.mu guards it.
type restores struct {
	// returned has the servers whose connections are to be fed, and ended those whose connections are to be forgotten.
	returned, ended map[serverKey]bool
	// reseed asks for the connections that the kernel has not reported, and refetch for the peers' source NAT ports.
	reseed, refetch bool
	// fed is closed when the work up to now is done. It is nil if there is none.
	fed  chan struct{}
	wake chan struct{}
}

// schedule changes the pending work.
func (s *session) schedule(change func(*restores)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.restores.add(change)
}

func (r *restores) add(change func(*restores)) {
	if r.returned == nil {
		r.returned, r.ended = map[serverKey]bool{}, map[serverKey]bool{}
		r.fed = make(chan struct{})
	}
	change(r)
	goroutine.Wake(r.wake)
}

// restoreServers does the pending work until the context is done.
func (s *session) restoreServers(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.restores.wake:
		}

		s.mu.Lock()
		work := s.restores
		s.restores.returned, s.restores.ended = nil, nil
		s.restores.reseed, s.restores.refetch = false, false
		s.mu.Unlock()
		if work.returned == nil {
			continue
		}

		s.restore(ctx, work)

		s.mu.Lock()
		close(work.fed)
		if s.restores.fed == work.fed {
			s.restores.fed = nil
		}
		s.mu.Unlock()
	}
}

func (s *session) restore(ctx context.Context, work restores) {
	// The kernel deletes a connection's conntrack entry with it, and only a peer still knows the port.
	if work.refetch && sleep(ctx, expiryDelay) || s.services.anyTranslated(work.returned) {
		s.refetch()
	}
	if work.reseed {
		s.readTable(ctx, s.publishIfLocal)
	}
	if len(work.returned)+len(work.ended) == 0 {
		return
	}

	for next := uint32(0); next != endOfCache; {
		var records []record
		records, next = s.sift(next, work)

		if err := s.feed(ctx, records); err != nil {
			if ctx.Err() == nil {
				s.Log.Warn("could not restore the connections of a server that has returned", "error", err)
			}
			return
		}
	}
}

// sift forgets the ended connections in some slots of the cache, and returns those to restore.
func (s *session) sift(first uint32, work restores) (records []record, next uint32) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.services.mu.RLock()
	defer s.services.mu.RUnlock()

	c, now := s.cache, s.now()
	for next = first; int64(next) < int64(len(c.slots)); next++ {
		switch slot := c.slots[next]; {
		case next-first == slotsPerLock:
			return records, next
		case len(slot.record) == 0 || slot.expires <= now:
		case len(work.ended) > 0 && !slot.record.isTemplate() && s.services.goesTo(slot.record, work.ended):
			// A template stays, because this kernel may still have it, and the client's next one has to replace it.
			c.remove(slot.record.key(), next)
		case len(work.returned) > 0 && s.services.goesTo(slot.record, work.returned):
			records = append(records, slot.record.appendTo(nil, slot.expires-now))
		}
	}
	return records, endOfCache
}

// awaitRestored returns when the kernel has the connections of the servers that have entered its table so far.
func (s *session) awaitRestored(ctx context.Context) {
	s.mu.Lock()
	fed := s.restores.fed
	s.mu.Unlock()

	if fed != nil {
		select {
		case <-fed:
		case <-ctx.Done():
		}
	}
}

// publishIfLocal tells the peers about an open connection that this host forwards.
func (s *session) publishIfLocal(e conntable.Entry, r record) {
	if e.Local && r.isOpen() {
		_ = s.network.Send(kernelMessages([]record{r}, s.syncID)[0]) // as if it was lost
	}
}

// endServers makes all directors forget the connections that this one is about to end. The kernel does not report that, and
// restored copies would count against the servers when they return.
func (s *session) endServers(servers []serverKey) {
	s.schedule(func(r *restores) { mark(r.ended, servers...) })

	const serversPerMessage = maxPayload / (addressesAt + 3*16)
	for some := range slices.Chunk(servers, serversPerMessage) {
		c := control{kind: serversEnded, from: s.id}
		for _, server := range some {
			c.records = append(c.records, server.record()...)
		}
		_ = s.network.Send(c.encode(s.syncID)) // the copies of a peer that misses it expire by themselves
	}
}

// noteEnded handles a peer's serversEnded. The caller must hold s.mu.
func (s *session) noteEnded(c control) {
	s.restores.add(func(pending *restores) {
		for r := range recordsIn(c.records) {
			mark(pending.ended, serverIn(r))
		}
	})
}

// record encodes a server as a connection without a client.
func (k serverKey) record() record {
	nobody := netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
	if k.address.Addr().Is6() {
		nobody = netip.AddrPortFrom(netip.IPv6Unspecified(), 0)
	}

	e := conntable.Entry{Client: nobody, Virtual: cmp.Or(k.service.Address, nobody)}
	r := recordOf(e, Destination{Server: k.address, Mark: k.service.FirewallMark})
	r[1] = byte(k.service.Protocol)
	return r
}

// serverIn is the inverse of serverKey.record.
func serverIn(r record) serverKey {
	_, virtual, server := r.endpoints()
	if mark := r.uint32At(markAt); mark != 0 {
		return serverKey{ipvs.MarkKey(mark, r.family()), server}
	}
	return serverKey{ipvs.AddressKey(ipvs.Protocol(r.protocol()), virtual), server}
}

// SetRoles takes the VRRP instances that have become active or inactive.
func (l *Learner) SetRoles(active map[string]bool) {
	tookOver := l.services.setRoles(active)
	if s := l.currentSession(); tookOver && s != nil && s.isDerived() {
		goroutine.Wake(s.tookOver)
	}
}

// Removing implements balance.TableObserver.
func (l *Learner) Removing(ops []ipvs.Op, expires bool) {
	forwarded, losesTranslations := l.services.remove(ops, expires)
	s := l.currentSession()
	if s == nil {
		return
	}

	if expires && len(forwarded) > 0 {
		s.endServers(forwarded)
	}
	if !s.isDerived() {
		return
	}

	if losesTranslations {
		s.schedule(func(r *restores) { r.refetch = true })
	}

	// A record that still waits for the backup daemon would find its server gone.
	ctx, cancel := context.WithTimeout(context.Background(), removalWait)
	defer cancel()
	_ = s.relay.daemons.Feed(ctx, nil) // a stalled daemon must not keep a failed server in the table
}

// removalWait bounds how long derived sync delays the removal of a server.
const removalWait = 100 * time.Millisecond

// Observed implements balance.TableObserver.
func (l *Learner) Observed(services []ipvs.ServiceKey, table ipvs.Table) {
	entered, withService := l.services.observe(services, table)
	s := l.currentSession()
	if s == nil {
		return
	}

	// With multicast, the kernel has the connections of a service that waits for a takeover, unless its removal has deleted them.
	if s.isDerived() {
		entered = append(entered, withService...)
	}
	if len(entered) > 0 {
		s.schedule(func(r *restores) { mark(r.returned, entered...) })
	}
}

// AwaitRestored returns when the kernel has the connections of the services that have entered the table. A director that
// takes over services with follow calls it before it adds their VIPs.
func (l *Learner) AwaitRestored(ctx context.Context) {
	if s := l.currentSession(); s != nil {
		s.awaitRestored(ctx)
	}
}
