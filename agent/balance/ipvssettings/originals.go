package ipvssettings

import (
	"fmt"
	"maps"
)

// Original is the value that a setting had before it was changed here for the first time.
type Original struct {
	// Machine identifies the boot and the network namespace. See Config.Identity.
	Machine string `json:"machine"`
	// Field is the setting's name: timeouts.tcp (in seconds), sysctls.conntrack, net.ipv4.conf.eth1.forwarding,
	// connection_sync or source_nat. The last two are no settings: see fieldSync and fieldImplicit.
	Field string `json:"field"`
	Value int    `json:"value"`
}

// Ledger is the record, on disk, of original values.
type Ledger interface {
	// Entries returns what is recorded.
	Entries() ([]Original, error)
	// Record adds entries, before the settings are changed.
	Record(...Original) error
	// Forget removes entries, after the settings have their original values.
	Forget(...Original) error
}

// fieldSync is the field of an entry that records the agent's ownership of the sync daemons, which are stopped when they are no
// longer configured.
const fieldSync field = "connection_sync"

// originals are the entries of this boot, by field.
//
// An entry is recorded before its setting is first changed, and is not updated afterward. It is forgotten once the setting
// is no longer configured and has that value again. Each pass reads its own copy from the ledger.
type originals map[field]Original

// readOriginals reads the ledger. It separates the entries of this boot from those of others.
func readOriginals(l Ledger, identity string) (own originals, otherBoots []Original, err error) {
	entries, err := l.Entries()
	if err != nil {
		return nil, nil, fmt.Errorf("read the original settings: %w", err)
	}

	own = originals{}
	for _, e := range entries {
		if e.Machine == identity {
			own[field(e.Field)] = e
		} else {
			otherBoots = append(otherBoots, e)
		}
	}
	return own, otherBoots, nil
}

// record stores the current values of settings that are about to be changed for the first time. After an error none of
// these may be changed: see recorded.
func (o originals) record(l Ledger, identity string, actual, requested numbers, sync bool) error {
	var first []Original
	for _, f := range requested.fields() {
		value, present := actual[f]
		if _, known := o[f]; present && !known {
			first = append(first, Original{Machine: identity, Field: string(f), Value: value})
		}
	}
	if _, known := o[fieldSync]; sync && !known {
		first = append(first, Original{Machine: identity, Field: string(fieldSync)})
	}
	if len(first) == 0 {
		return nil
	}

	if err := l.Record(first...); err != nil {
		return fmt.Errorf("record the original settings: %w", err)
	}
	for _, e := range first {
		o[field(e.Field)] = e
	}
	return nil
}

// recordOriginals is record, except that the entries of the previous boot stand in for those that cannot be written.
// Otherwise a director that boots with a full disk would neither forward nor sync connections.
func (r *Reconciler) recordOriginals(o originals, previous []Original, actual, requested numbers, sync bool) error {
	// For a setting that was changed without a record, the kernel no longer has the original value.
	before := numbers{}
	maps.Copy(before, actual)
	maps.Copy(before, r.unsaved)
	r.unsaved = numbers{}

	err := o.record(r.Ledger, r.Identity, before, requested, sync)
	if err == nil {
		return nil
	}

	for _, e := range previous {
		f := field(e.Field)
		if _, known := o[f]; !known {
			o[f] = e
			if value, exists := before[f]; exists {
				r.unsaved[f] = value
			}
		}
	}
	return err
}

// recorded returns the part of a goal whose original values are recorded. Everything else stays as it is.
func (o originals) recorded(actual, goal settings) settings {
	part := settings{numbers: numbers{}, daemons: goal.daemons}
	for f, value := range goal.numbers {
		if _, known := o[f]; known {
			part.numbers[f] = value
		}
	}

	if !o.ownDaemons() {
		part.daemons = actual.daemons
	}
	return part
}

// forgetRestored removes from the ledger the entries of other boots, and those of settings that are no longer configured
// and have their original values again.
func (o originals) forgetRestored(l Ledger, otherBoots []Original, actual settings, requested numbers, sync bool) error {
	entries := otherBoots
	for f, e := range o {
		_, wanted := requested[f]
		value, present := actual.numbers[f]
		restored := !present || value == e.Value
		if f == fieldSync {
			wanted = sync
			restored = actual.daemons == daemons{}
		}

		if restored && !wanted && f != fieldImplicit && !f.isOfInterface() {
			entries = append(entries, e)
		}
	}
	if len(entries) == 0 {
		return nil
	}

	if err := l.Forget(entries...); err != nil {
		return fmt.Errorf("delete the record of the original settings: %w", err)
	}
	return nil
}

// numbers returns the values to restore.
func (o originals) numbers() numbers {
	n := numbers{}
	for f, e := range o {
		if f != fieldSync && f != fieldImplicit && !f.isOfInterface() {
			n[f] = e.Value
		}
	}
	return n
}

// ownDaemons reports whether the sync daemons are ours.
func (o originals) ownDaemons() bool {
	_, ours := o[fieldSync]
	return ours
}
