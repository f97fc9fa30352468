package ipvs

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"github.com/vishvananda/netlink"
)

// readTable dumps the services and, for each, its destinations: the kernel has no command for all. A service that is
// deleted in between is read without destinations, and missing the next time.
//
// A multipart dump may omit existing services (see dump). The kernel counts the services of all network namespaces, so a
// deletion in any of them is enough. Each expected service that is missing is read by its key.
func (c *socket) readTable(ctx context.Context, expected []ServiceKey) (table Table, stats Stats, err error) {
	size := len(c.read)
	restart := func() { table, stats = make(Table, size), make(Stats, size) }
	multipart, err := c.dump(ctx, commandGetService, nil, restart, func(message []byte) error {
		return addService(message, table, stats)
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read services: %w", err)
	}

	for key := range table {
		if err := c.readDestinations(ctx, key, table, stats); err != nil {
			return nil, nil, fmt.Errorf("read destinations of %s: %w", key, err)
		}
	}

	for _, key := range expected {
		if _, present := table[key]; present || !multipart {
			continue
		}
		if err := c.readService(ctx, key, table, stats); err != nil {
			return nil, nil, fmt.Errorf("read %s: %w", key, err)
		}
	}

	// The cache must not keep the destinations of deleted services.
	for key := range c.read {
		if _, present := table[key]; !present {
			delete(c.read, key)
		}
	}

	return table, stats, nil
}

// readService puts a service into the table, if the kernel has it.
func (c *socket) readService(ctx context.Context, key ServiceKey, table Table, stats Stats) error {
	if exists, err := c.readOptions(ctx, key, table, stats); err != nil || !exists {
		return err
	}
	return c.readDestinations(ctx, key, table, stats)
}

// readOptions is readService without the destinations.
func (c *socket) readOptions(ctx context.Context, key ServiceKey, table Table, stats Stats) (exists bool, _ error) {
	message, err := c.get(ctx, commandGetService, selectService(key))
	if errors.Is(err, syscall.ESRCH) {
		delete(c.read, key)
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, addService(message, table, stats)
}

// selectService returns the attributes of a request about one service.
func selectService(key ServiceKey) func(*encoder) {
	return func(e *encoder) {
		e.nested(attrService, func() { e.key(key) })
	}
}

// addService decodes a reply to IPVS_CMD_GET_SERVICE into the table.
func addService(message []byte, table Table, stats Stats) error {
	key, options, traffic, err := decodeService(message)
	if err != nil {
		return err
	}

	table[key] = Service{Options: options}
	stats[key] = ServiceStats{Traffic: traffic}
	return nil
}

// readDestinations puts the destinations of a service into the table. The kernel has no lookup for a single destination, so
// a multipart dump (see dump) is repeated until it contains every entry of the previous one.
func (c *socket) readDestinations(ctx context.Context, key ServiceKey, table Table, stats Stats) error {
	for range dumpAttempts {
		multipart, err := c.dumpDestinations(ctx, key)
		if err != nil {
			return err
		}

		last, known := c.read[key]
		complete := !multipart
		if multipart && known {
			complete = last.allIn(c.rows)
		}

		// This overwrites the rows of last, so it has to follow the comparison.
		now := last.updated(c.rows)
		c.read[key] = now
		if !complete {
			continue
		}

		service := table[key]
		service.Destinations = now.destinations
		service.Order = now.order
		table[key] = service

		counters := stats[key]
		counters.Destinations = now.stats
		stats[key] = counters
		return nil
	}

	return netlink.ErrDumpInterrupted
}

// dumpDestinations dumps a service's destinations into c.rows.
func (c *socket) dumpDestinations(ctx context.Context, key ServiceKey) (multipart bool, err error) {
	restart := func() { c.rows = c.rows[:0] }
	return c.dump(ctx, commandGetDestination, selectService(key), restart, func(message []byte) error {
		server, is, counted, err := decodeDestination(message, key.Family())
		c.rows = append(c.rows, destinationRow{server, is, counted})
		return err
	})
}

// destinations caches the last dump of a service's destinations. If they are unchanged, the next read returns the same
// maps, which avoids garbage when a large table is read periodically.
type destinations struct {
	rows         []destinationRow
	order        []netip.AddrPort // the kernel lists the last one first
	destinations map[netip.AddrPort]Destination
	stats        map[netip.AddrPort]DestinationStats
}

// destinationRow is a reply to IPVS_CMD_GET_DEST.
type destinationRow struct {
	server      netip.AddrPort
	destination Destination
	stats       DestinationStats
}

func sameServer(a, b destinationRow) bool { return a.server == b.server }

func sameDestination(a, b destinationRow) bool {
	return a.server == b.server && a.destination == b.destination
}

func sameStats(a, b destinationRow) bool { return a.server == b.server && a.stats == b.stats }

// allIn reports whether the rows have all of the destinations.
func (d destinations) allIn(rows []destinationRow) bool {
	if slices.EqualFunc(d.rows, rows, sameServer) {
		return true
	}

	present := make(map[netip.AddrPort]bool, len(rows))
	for _, row := range rows {
		present[row.server] = true
	}
	return !slices.ContainsFunc(d.rows, func(row destinationRow) bool { return !present[row.server] })
}

// updated returns the destinations of the rows. The rows themselves are overwritten by the next reading.
func (d destinations) updated(rows []destinationRow) destinations {
	if !slices.EqualFunc(d.rows, rows, sameServer) {
		d.order = make([]netip.AddrPort, len(rows))
		for i := range rows {
			d.order[len(rows)-1-i] = rows[i].server
		}
	}

	if d.destinations == nil || !slices.EqualFunc(d.rows, rows, sameDestination) {
		d.destinations = make(map[netip.AddrPort]Destination, len(rows))
		for i := range rows {
			d.destinations[rows[i].server] = rows[i].destination
		}
	}

	if d.stats == nil || !slices.EqualFunc(d.rows, rows, sameStats) {
		d.stats = make(map[netip.AddrPort]DestinationStats, len(rows))
		for i := range rows {
			d.stats[rows[i].server] = rows[i].stats
		}
	}

	d.rows = append(d.rows[:0], rows...)
	return d
}
