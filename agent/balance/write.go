package balance

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/failpoint"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// write applies the goal to the listed services that the agent owns. It returns those with outstanding writes, each of
// which has an error. If another process writes concurrently, a second attempt starts from the resulting table.
func (b *Balancer) write(
	ctx context.Context, seen observation, services []ipvs.ServiceKey, goal ipvs.Table,
) (_ observation, left map[ipvs.ServiceKey]bool, failure error) {
	const attempts = 2

	ops := ipvs.Diff(b.ledger.partOf(seen.table.Part(services...)), goal)
	for range attempts {
		if len(ops) == 0 {
			return seen, map[ipvs.ServiceKey]bool{}, nil
		}

		if b.log.Enabled(ctx, slog.LevelDebug) {
			for _, op := range ops {
				b.log.Debug("write to the kernel's table", "command", op.String())
			}
		}

		b.filling = b.filling || addsFirstServer(ops, seen.table)

		var writes int
		writes, failure = b.applyOps(ctx, ops, seen)
		failpoint.Reach(failpoint.Applied)
		b.counters.Wrote(writes)
		b.log.Info("changed the kernel's table", "writes", writes)

		changed := servicesOf(ops)
		keys := slices.Collect(maps.Keys(changed))
		var err error
		seen, err = b.readBack(ctx, seen, keys)
		if err != nil {
			b.writesUnread = true
			return seen, changed, errors.Join(attribute(failure, seen.names), err)
		}

		// If the same writes are still outstanding, another attempt would only repeat this one.
		outstanding := ipvs.Diff(b.ledger.partOf(seen.table.Part(keys...)), goal.Part(keys...))
		if slices.Equal(outstanding, ops) {
			break
		}
		ops = outstanding
	}

	return seen, servicesOf(ops), attribute(errors.Join(failure, unexplained(ops, failure)), seen.names)
}

// readBack rereads services individually, or the whole table if there are many.
func (b *Balancer) readBack(ctx context.Context, seen observation, services []ipvs.ServiceKey) (observation, error) {
	if !seen.isPart() && 2*len(services) > len(seen.table) {
		table, stats, err := b.readTable(ctx, seen.table)
		if err == nil {
			seen.setTable(table, stats)
		}
		return seen, err
	}

	read, stats, err := b.kernel.ReadServices(ctx, services...)
	if err != nil {
		return seen, err
	}
	return seen.withServices(services, read, stats), nil
}

// addsFirstServer reports whether a service without real servers gets one.
func addsFirstServer(ops []ipvs.Op, table ipvs.Table) bool {
	return slices.ContainsFunc(ops, func(op ipvs.Op) bool {
		return op.Action == ipvs.AddDestination && len(table[op.Service].Destinations) == 0
	})
}

// servicesOf returns the services that are changed.
func servicesOf(ops []ipvs.Op) map[ipvs.ServiceKey]bool {
	services := map[ipvs.ServiceKey]bool{}
	for _, op := range ops {
		services[op.Service] = true
	}
	return services
}

// unavailable records that the kernel cannot be read. That IPVS is missing or forbidden is not a failure while there is nothing
// to write to it.
func (b *Balancer) unavailable(desired spec.Desired, err error) error {
	b.mu.Lock()
	b.observed.unreadable(err)
	b.mu.Unlock()

	if !ipvs.Unusable(err) {
		return err
	}

	needed := len(desired.VirtualServers) > 0
	if errors.Is(err, ipvs.ErrUnavailable) {
		// The module was unloaded, and the table with it.
		b.lastApplied = nil
		b.tookOver = false
	} else if b.ledger.load() != nil || len(b.ledger.ours) > 0 {
		// A table that the agent may not access can still have services that it has to remove.
		needed = true
	}

	if !needed {
		return nil
	}
	return err
}
