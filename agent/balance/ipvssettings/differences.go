package ipvssettings

import (
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// differences lists, in order, the settings that differ from the desired state. It ignores those that the host does not
// support.
func differences(actual, desired settings) []spec.Drift {
	found := driftList{}
	found.compareDaemon(ipvs.SyncMaster, actual.daemons.master, desired.daemons.master)
	found.compareDaemon(ipvs.SyncBackup, actual.daemons.backup, desired.daemons.backup)

	for _, f := range desired.numbers.fields() {
		if value, present := actual.numbers[f]; present && !desired.isDerived(f) {
			found.compare(string(f), f.text(value), f.text(desired.numbers[f]))
		}
	}

	return found
}

// driftList collects the fields whose actual and desired values differ.
type driftList []spec.Drift

func (l *driftList) compare(field, actual, want string) {
	if actual != want {
		*l = append(*l, spec.Drift{Kind: spec.KindIPVSSettings, Name: spec.IPVSSettingsKey, Field: field, Actual: actual, Want: want})
	}
}

func (l *driftList) compareNumber(field string, actual, want int) {
	l.compare(field, strconv.Itoa(actual), strconv.Itoa(want))
}

func (l *driftList) compareDaemon(state ipvs.SyncState, actual, want *ipvs.SyncDaemon) {
	daemon := string(fieldSync) + "." + state.String()
	if actual == nil || want == nil {
		l.compare(daemon, running(actual), running(want))
		return
	}

	l.compare(daemon+".interface", actual.Interface, want.Interface)
	l.compareNumber(daemon+".sync_id", int(actual.ID), int(want.ID))
	l.compare(daemon+".group", actual.Group.String(), want.Group.String())
	l.compareNumber(daemon+".port", int(actual.Port), int(want.Port))
	l.compareNumber(daemon+".ttl", int(actual.TTL), int(want.TTL))

	// With 0 the kernel chooses the length, so any value is correct.
	if want.MaxLength != 0 {
		l.compareNumber(daemon+".max_length", int(actual.MaxLength), int(want.MaxLength))
	}
}

func running(d *ipvs.SyncDaemon) string {
	if d == nil {
		return "stopped"
	}
	return "running"
}
