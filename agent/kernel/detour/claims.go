package detour

import (
	"maps"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
)

const (
	// reviewInterval lets the drains that are renewed together share one list of sockets.
	reviewInterval = 900 * time.Millisecond
	// kernelTick is the coarsest resolution of a socket's times.
	kernelTick = 10 * time.Millisecond
)

// claim is a socket in listedSet that has accepted nothing since it was listed. It may be idle. It may also be dead, and its
// client may have reused the port for a connection to the former holder, whose segments the socket then swallows.
type claim struct {
	listed      time.Time
	first, last sockdiag.Reception
	// ignored counts the segments to which the socket has not responded.
	ignored int32
	// missing means that the latest list lacked the socket.
	missing bool
}

// claims are those of one table.
type claims map[connection]*claim

func newClaims(sockets []sockdiag.Socket, listed time.Time) claims {
	all := claims{}
	for _, s := range sockets {
		all[connection{s.Local, s.Remote}] = &claim{first: s.Reception, last: s.Reception, listed: listed}
	}
	return all
}

func (c *claim) observe(now sockdiag.Reception) {
	arrived, sent := now.Segments-c.last.Segments, now.Sent-c.last.Sent
	c.ignored += max(0, int32(arrived-sent))
	c.last, c.missing = now, false
}

// isRefuted reports whether a socket that has accepted nothing has rejected what its own client would not send.
func (c *claim) isRefuted() bool {
	// A socket with a full buffer rejects anything.
	if c.last.Unread {
		return false
	}

	// Its own client sends keepalives, and is content with the response to each. The client of another connection objects to
	// that response at once, which the kernel ignores (tcp_invalid_ratelimit). A single segment may be a duplicate.
	objects := c.ignored > 1

	// Its own client also stops repeating old data at the first response.
	const maxRepeats = 2
	return objects || c.last.DataSegments-c.first.DataSegments > maxRepeats
}

// review forgets the claims that have proved true. It returns the false ones, and those of their sockets that still exist.
func (all claims) review(open map[connection]sockdiag.Socket) (withdrawn []connection, dead []sockdiag.Socket) {
	for id, c := range all {
		s, exists := open[id]
		switch {
		case !exists && !c.missing:
			c.missing = true // a list can skip a socket while others close
		case !exists:
			withdrawn = append(withdrawn, id)
		case s.Quiet <= time.Since(c.listed)+kernelTick:
			delete(all, id)
		default:
			c.observe(s.Reception)
			if c.isRefuted() {
				withdrawn, dead = append(withdrawn, id), append(dead, s)
			}
		}
	}
	return withdrawn, dead
}

// reviewClaims has the segments of dead sockets passed on, in all drains. What fails is left to the next review, because it is
// no reason to end a drain.
func (k *Kernel) reviewClaims() {
	if time.Since(k.reviewed) < reviewInterval {
		return
	}

	vips := map[netip.Addr]bool{}
	for _, p := range k.forwarding {
		if len(p.claims) > 0 {
			maps.Copy(vips, p.vips())
		}
	}
	if len(vips) == 0 {
		return
	}

	sockets, err := sockdiag.List(vips)
	k.reviewed = time.Now()
	if err != nil {
		return
	}

	open := map[connection]sockdiag.Socket{}
	for _, s := range sockets {
		if !s.Finished {
			open[connection{s.Local, s.Remote}] = s
		}
	}

	for t, p := range k.forwarding {
		if withdrawn, dead := p.claims.review(open); len(withdrawn) > 0 {
			k.withdraw(t, withdrawn, dead)
		}
	}
}

func (k *Kernel) withdraw(t nft.Table, withdrawn []connection, dead []sockdiag.Socket) {
	var keys [][]byte
	for _, id := range withdrawn {
		keys = append(keys, id.key())
	}

	tx := nft.Transaction{Table: t}
	tx.DeleteElements(listedSet, keys)
	if tx.Commit(k.netfilter) != nil {
		return
	}
	for _, id := range withdrawn {
		delete(k.forwarding[t].claims, id)
	}

	// The sockets go last, because without one this host would reset the live connection. The client ignores a dead socket's
	// own reset, which has the wrong sequence number.
	_, _ = sockdiag.Abort(dead) // a socket that stays is refuted again if it is listed again
}
