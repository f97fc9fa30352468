package balance

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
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

// ownership tracks which services the agent owns. It is the ledger's only writer, so it reads the ledger once.
type ownership struct {
	ledger Ledger
	// ours has the ledger's entries, and is nil until it is read. An entry is false while it only reserves a service on
	// standby, so that a takeover needs no disk. Until then, such a service in the table is another program's.
	ours map[ipvs.ServiceKey]bool
}

// load reads the ledger on the first call. Call it before all other methods.
func (o *ownership) load() error {
	if o.ours != nil {
		return nil
	}
	entries, err := o.ledger.Entries()
	if err != nil {
		return fmt.Errorf("read the list of managed services: %w", err)
	}
	o.ours = make(map[ipvs.ServiceKey]bool, len(entries))
	for _, key := range entries {
		o.ours[key] = true
	}
	return nil
}

// record makes all services of a table ours, and reserves those on standby. After an error, only those that were
// already in the ledger are ours.
func (o *ownership) record(desired ipvs.Table, waiting standby) error {
	var more []ipvs.ServiceKey
	for key := range desired {
		if _, recorded := o.ours[key]; recorded {
			o.ours[key] = true
		} else if waiting[key] == "" {
			more = append(more, key)
		}
	}
	for key := range waiting {
		if _, recorded := o.ours[key]; !recorded {
			more = append(more, key)
		}
	}
	if len(more) == 0 {
		return nil
	}
	slices.SortFunc(more, ipvs.ServiceKey.Compare)
	if err := o.ledger.Record(more...); err != nil {
		return fmt.Errorf("record the service as managed: %w", err)
	}
	for _, key := range more {
		_, o.ours[key] = desired[key]
	}
	return nil
}

func (o *ownership) has(key ipvs.ServiceKey) bool { return o.ours[key] }

// services returns those that are ours or reserved.
func (o *ownership) services() []ipvs.ServiceKey { return slices.Collect(maps.Keys(o.ours)) }

// partOf returns the services of a table that are ours. They are shared with the table.
func (o *ownership) partOf(table ipvs.Table) ipvs.Table {
	part := ipvs.Table{}
	for key, service := range table {
		if o.ours[key] {
			part[key] = service
		}
	}
	return part
}

// keepReserved returns the services that are not on standby. The others stay in the ledger, and are only reserved once
// they have left the table.
func (o *ownership) keepReserved(services []ipvs.ServiceKey, waiting standby, actual ipvs.Table) (rest []ipvs.ServiceKey) {
	for _, key := range services {
		if waiting[key] == "" {
			rest = append(rest, key)
		} else if o.ours[key] {
			_, o.ours[key] = actual[key]
		}
	}
	return rest
}

// forgetGone removes from the ledger those of these services that are no longer desired and gone from the table.
func (o *ownership) forgetGone(services []ipvs.ServiceKey, desired, actual ipvs.Table) error {
	var gone []ipvs.ServiceKey
	for _, key := range services {
		_, wanted := desired[key]
		_, inTable := actual[key]
		if ours, recorded := o.ours[key]; recorded && !wanted && (!inTable || !ours) {
			gone = append(gone, key)
		}
	}
	if len(gone) == 0 {
		return nil
	}
	slices.SortFunc(gone, ipvs.ServiceKey.Compare)
	if err := o.ledger.Forget(gone...); err != nil {
		return fmt.Errorf("delete the records of removed services: %w", err)
	}
	for _, key := range gone {
		delete(o.ours, key)
	}
	return nil
}
