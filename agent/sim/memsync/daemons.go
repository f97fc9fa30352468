package memsync

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

const (
	// The master daemon checks its buffer every checkPeriod, and sends it once it is flushAge old.
	checkPeriod, flushAge = time.Second, 2 * time.Second
	// packetsPerReport applies without a refresh period.
	packetsPerReport = 50
)

func channelOf(d ipvs.SyncDaemon) channel {
	return channel{d.Interface, netip.AddrPortFrom(d.Group, d.Port)}
}

// needsReport reports whether the latest packet makes the master daemon send a record.
func (e *entry) needsReport(refresh, timeout time.Duration) bool {
	switch {
	case e.State == Handshake:
		return false
	case e.reported.IsZero():
		return true
	case refresh == 0:
		return e.packets%packetsPerReport == 0
	}
	return time.Since(e.reported) >= min(refresh, max(timeout/2, 10*time.Second))
}

// batch is a message that a master daemon is filling.
type batch struct {
	daemon  ipvs.SyncDaemon
	message message
}

// buffer queues a record. It returns the previous batch if that has no room for it. The caller holds mu.
func (h *Host) buffer(master ipvs.SyncDaemon, record []byte) (full *batch) {
	if b := h.unsent; b == nil || b.daemon != master || !b.message.fits(record, int(master.MaxLength)) {
		next := &batch{master, newMessage(master.ID)}
		full, h.unsent = b, next
		time.AfterFunc(flushAge+checkPeriod-time.Since(h.booted)%checkPeriod, func() { h.sendBatch(h.takeBatch(next)) })
	}
	h.unsent.message = h.unsent.message.with(record)
	return full
}

// takeBatch returns nil if b has left the buffer already.
func (h *Host) takeBatch(b *batch) *batch {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.unsent != b {
		return nil
	}
	h.unsent = nil
	return b
}

// sendBatch discards the batch of a daemon that has stopped.
func (h *Host) sendBatch(b *batch) {
	if b == nil {
		return
	}
	if master := h.kernel.Settings().Master; master != nil && *master == b.daemon {
		h.multicast(channelOf(b.daemon), b.message)
	}
}

// learn is the backup daemon. The caller holds mu.
func (h *Host) learn(backup *ipvs.SyncDaemon, d datagram) {
	if backup == nil || channelOf(*backup) != d.channel {
		return
	}
	for _, r := range message(d.data).records(backup.ID) {
		e := h.find(r.Key)
		if e != nil && e.Server != r.Server && !r.isTemplate() {
			if r.inactive {
				continue
			}
			h.remove(r.Key)
			e = nil
		}
		if e == nil {
			e = &entry{Conn: r.Conn}
			h.table[r.Key] = e
		}
		e.State, e.expires = r.State, time.Now().Add(r.lasts)
	}
}
