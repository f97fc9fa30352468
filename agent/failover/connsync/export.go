package connsync

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
)

// exportBatch is the number of records whose ports are read before they are sent.
const exportBatch = 256

// exporter reads the source ports of this host's connections. It reuses its buffers, so it is not safe for concurrent use.
type exporter struct {
	*session
	// origins has an item for each of entries.
	entries []conntrack.Entry
	origins []origin
	ports   []uint16
	message control
	encoded []byte
}

// origin is the index of the record that an entry is read for, and the source address of its service.
type origin struct {
	index  int
	source netip.Addr
}

// readPorts returns the source port of each record, which is 0 without a conntrack entry. The result is valid until the next call.
func (x *exporter) readPorts(ctx context.Context, records []record) ([]uint16, error) {
	sources := x.Sources()
	x.entries, x.origins = slices.Grow(x.entries[:0], len(records)), slices.Grow(x.origins[:0], len(records))
	for i, r := range records {
		if r == nil { // removed from the queue
			continue
		}
		if e, ok := entryOf(r, sources); ok {
			x.entries = append(x.entries, e)
			x.origins = append(x.origins, origin{index: i, source: e.Source.Addr()})
		}
	}

	if err := x.Conntrack.Export(ctx, x.entries); err != nil {
		return nil, err
	}

	x.ports = append(x.ports[:0], make([]uint16, len(records))...)
	for i, o := range x.origins {
		// Skip an entry that is gone, or that predates a change of the source address.
		if source := x.entries[i].Source; source.Addr() == o.source {
			x.ports[o.index] = source.Port()
		}
	}
	return x.ports, nil
}

// sendPorts tells the peers the source ports of the records that have one.
func (x *exporter) sendPorts(ctx context.Context, records []record) {
	for batch := range slices.Chunk(records, exportBatch) {
		ports, err := x.readPorts(ctx, batch)
		x.noteConntrackError(sendingPorts, err)

		for i, port := range ports {
			if port != 0 {
				x.add(batch[i], port)
			}
		}
	}
	x.flush()
}

func (x *exporter) add(r record, port uint16) {
	if len(x.message.records)+len(r) > maxMessage {
		x.flush()
	}

	x.message.records = append(x.message.records, r...)
	x.message.sourcePorts = append(x.message.sourcePorts, port)
}

func (x *exporter) flush() {
	c := &x.message
	if len(c.records) == 0 {
		return
	}

	c.kind, c.from = translated, x.id
	x.encoded = c.appendTo(x.encoded[:0], x.syncID)
	err := x.network.Send(x.encoded)
	c.records, c.sourcePorts = c.records[:0], c.sourcePorts[:0]

	// Other errors also stop the hellos, so the peers notice them.
	if bufferIsFull := errors.Is(err, syscall.EAGAIN); bufferIsFull {
		x.mu.Lock()
		defer x.mu.Unlock()
		x.fallBehind(sendingPorts)
	}
}

// sourcePorts returns the source port of each record of a chunk, or nil if none has a conntrack entry.
func (s *session) sourcePorts(ctx context.Context, records []byte) ([]uint16, error) {
	if s.Sources() == nil || len(records) == 0 {
		return nil, nil
	}

	ports, err := (&exporter{session: s}).readPorts(ctx, slices.Collect(recordsIn(records)))
	if len(ports) == 0 || slices.Max(ports) == 0 {
		return nil, err
	}
	return ports, nil
}
