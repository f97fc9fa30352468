package staging

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A tentative note lists what an update with unknown values may do. It ends in one of two ways, so that no stage waits for
// what never comes:
//
//   - The write of its resource replaces it with the note of a plan that had known the values.
//   - Terraform skips the update, and the provider reports that.

// Settle returns the changes that replace the tentative notes of a resource about a virtual server, after its write.
func Settle(before, after spec.Desired, name string, by ownership.Resource) []spec.Change {
	isOwn := func(n spec.PlanNote) bool { return n.IsTentativeFor(by.ID) }

	changes := after.DeletePlanNotes(spec.KindVirtualServer, name, isOwn)
	for _, n := range after.PlanNotes.Of(spec.KindVirtualServer, name, isOwn) {
		changes = append(changes, settled(n, before, after, name).Put(spec.OwnershipKey(spec.KindVirtualServer, name)))
	}
	return changes
}

// settled returns a tentative note with what its write has changed. A VIP that has arrived needs no note anymore.
func settled(n spec.PlanNote, before, after spec.Desired, name string) spec.PlanNote {
	writesServers := n.Edit.AddsUnknown
	n.To, n.Edit = "", &spec.PlannedEdit{}

	if was, is := before.VirtualServers[name], after.VirtualServers[name]; was.EditTag() != is.EditTag() {
		n.Edit.Updates, n.Creates = was.EditTag(), spec.Fingerprint(is.EditTag())
		n.Edit.Moves = was.Address != is.Address
	}
	if writesServers {
		n.Edit.Weights, n.Edit.Removes = serverChanges(before.RealServers[name], after.RealServers[name])
	}
	return n
}

func serverChanges(before, after map[netip.AddrPort]spec.RealServer) (weights map[netip.AddrPort]int, removes []netip.AddrPort) {
	weights = map[netip.AddrPort]int{}
	for address, server := range after {
		if affectsTraffic(before[address], server) {
			weights[address] = server.PrimaryWeight()
		}
	}

	for address := range before {
		if _, stays := after[address]; !stays {
			removes = append(removes, address)
		}
	}
	slices.SortFunc(removes, netip.AddrPort.Compare)
	return weights, removes
}

// Skip returns the changes that delete the tentative notes of some resources, and whether a stage may be waiting for one.
func Skip(d spec.Desired, owners map[string]bool) (changes []spec.Change, awaited bool) {
	isSkipped := func(n spec.PlanNote) bool { return n.IsTentative() && owners[n.To] }

	for name, stage := range d.Stages {
		if stage.AwaitsWrite() && d.PlanNotes.Of(spec.KindVirtualServer, name, isSkipped) != nil {
			awaited = true
		}
	}
	return d.PlanNotes.DeleteAll(isSkipped), awaited
}
