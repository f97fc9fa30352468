package soak

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A fault is something that happens to a host. Each is in a file of its own, fault_NAME.go, and in the list below.
type fault struct {
	name        string
	description string // shown by ListFaults
	hosts       []string
	// part is the part of the host that it affects. Two faults of the same part never overlap.
	part string
	// least and most bound how long it lasts; both are 0 for an instantaneous fault.
	least, most time.Duration
	// effect is the fault's impact on the host's service, from its start until recovery.
	effect   effect
	recovers time.Duration
	// logs are regular expressions for the warnings and errors that it explains, on all directors.
	logs []string
	// begin starts the fault, and end undoes it. A fault without a duration has no end.
	begin, end func(context.Context, *site, string) error
}

// faults returns all faults. A new one, or another order, changes the meaning of a seed.
func faults() []fault {
	return []fault{
		killed(), stopped(), frozen(), upgraded(),
		cutOff(), isolated(), deaf(), mute(), linkDown(), renamed(), remade(),
		addressRemoved(), addressAdded(), tableEmptied(), tableChanged(), diskFull(),
		serverDies(), serverSilent(),
		keepalivedStopped(), keepalivedKilled(),
		keysRenamed(), listChanged(),
		addressRenewed(),
	}
}

// effect is a fault's impact on a host's service.
type effect int

const (
	// harmless means that the host keeps serving.
	harmless effect = iota
	// absent means that the host stops serving, and its peers can detect that.
	absent
	// misleading means that the host stops serving, and its peers cannot detect that.
	misleading
)

// sendFailureLogs returns the log patterns of a fault that disables a host's interface, perhaps while it announces its addresses.
func sendFailureLogs() []string {
	return []string{"unable to send an advert", "unable to announce the virtual addresses"}
}

func (f fault) lasts() bool { return f.most > 0 }

func (s Step) fault() fault {
	f, _ := findFault(s.Fault)
	return f
}

func findFault(name string) (fault, bool) {
	all := faults()
	i := slices.IndexFunc(all, func(f fault) bool { return f.name == name })
	if i < 0 {
		return fault{}, false
	}
	return all[i], true
}

func faultNames() (names []string) {
	for _, f := range faults() {
		names = append(names, f.name)
	}
	return names
}

// ListFaults returns a line for each fault, for people who write schedules.
func ListFaults() string {
	var b strings.Builder
	for _, f := range faults() {
		fmt.Fprintf(&b, "  %-18s %s (%s)\n", f.name, f.description, strings.Join(f.hosts, ", "))
	}
	return b.String()
}
