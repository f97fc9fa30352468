package balance

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// Ledger durably records which services in the kernel's table the agent owns. A service that is neither recorded nor
// desired is foreign, and is never modified.
type Ledger interface {
	// Entries returns the services that are recorded.
	Entries() ([]ipvs.ServiceKey, error)
	// Record adds services, before they are put into the table.
	Record(...ipvs.ServiceKey) error
	// Forget removes services, after they are gone from the table.
	Forget(...ipvs.ServiceKey) error
}

// ledgerCache tracks which services the agent owns. It is the ledger's only writer, so it reads the ledger once.
//
// A service is recorded before it enters the table, and forgotten after it has left, so that a crash never orphans one.
// Entries are added and deleted only after the disk has accepted the change. Balancer.passing guards the cache.
type ledgerCache struct {
	disk Ledger
	// ours has the ledger's entries, and is nil until it is read. An entry is false while it only reserves a service on
	// standby, so that a takeover needs no disk. Until then, such a service in the table is another program's.
	ours map[ipvs.ServiceKey]bool
}

// load reads the ledger on the first call. Call it before all other methods.
func (l *ledgerCache) load() error {
	if l.ours != nil {
		return nil
	}

	entries, err := l.disk.Entries()
	if err != nil {
		return fmt.Errorf("read the list of managed services: %w", err)
	}

	l.ours = make(map[ipvs.ServiceKey]bool, len(entries))
	for _, key := range entries {
		l.ours[key] = true
	}
	return nil
}

// record makes all services of a table ours, and reserves those on standby. After an error, only those that were
// already in the ledger are ours.
func (l *ledgerCache) record(desired ipvs.Table, waiting standby) error {
	var more []ipvs.ServiceKey
	for key := range desired {
		if _, recorded := l.ours[key]; recorded {
			l.ours[key] = true
		} else if waiting[key] == "" {
			more = append(more, key)
		}
	}
	for key := range waiting {
		if _, recorded := l.ours[key]; !recorded {
			more = append(more, key)
		}
	}
	if len(more) == 0 {
		return nil
	}

	slices.SortFunc(more, ipvs.ServiceKey.Compare)
	if err := l.disk.Record(more...); err != nil {
		return fmt.Errorf("record the service as managed: %w", err)
	}

	for _, key := range more {
		_, l.ours[key] = desired[key]
	}
	return nil
}

func (l *ledgerCache) has(key ipvs.ServiceKey) bool { return l.ours[key] }

// services returns those that are ours or reserved.
func (l *ledgerCache) services() []ipvs.ServiceKey { return slices.Collect(maps.Keys(l.ours)) }

// partOf returns the services of a table that are ours. They are shared with the table.
func (l *ledgerCache) partOf(table ipvs.Table) ipvs.Table {
	part := ipvs.Table{}
	for key, service := range table {
		if l.ours[key] {
			part[key] = service
		}
	}
	return part
}

// keepReserved returns the services that are not on standby. The others stay in the ledger, and are only reserved once
// they have left the table.
func (l *ledgerCache) keepReserved(services []ipvs.ServiceKey, waiting standby, actual ipvs.Table) (rest []ipvs.ServiceKey) {
	for _, key := range services {
		if waiting[key] == "" {
			rest = append(rest, key)
		} else if l.ours[key] {
			_, l.ours[key] = actual[key]
		}
	}
	return rest
}

// forgetGone removes from the ledger those of these services that are no longer desired and gone from the table.
func (l *ledgerCache) forgetGone(services []ipvs.ServiceKey, desired, actual ipvs.Table) error {
	var gone []ipvs.ServiceKey
	for _, key := range services {
		_, wanted := desired[key]
		_, inTable := actual[key]
		ours, recorded := l.ours[key]

		// A service that is in the table but only reserved is another program's.
		stillToRemove := ours && inTable
		if recorded && !wanted && !stillToRemove {
			gone = append(gone, key)
		}
	}
	if len(gone) == 0 {
		return nil
	}

	slices.SortFunc(gone, ipvs.ServiceKey.Compare)
	if err := l.disk.Forget(gone...); err != nil {
		return fmt.Errorf("delete the records of removed services: %w", err)
	}
	for _, key := range gone {
		delete(l.ours, key)
	}
	return nil
}
