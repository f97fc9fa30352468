package spec

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Referrer is a spec that refers to other objects by name. Terraform deletes a replaced object before it updates the
// referrers, so a reference can outlast its target: docs/decisions/ownership.md.
type Referrer interface {
	// Targets returns the objects that the spec refers to. It omits the virtual server of a real server, which cannot be
	// deleted first.
	Targets() []Subject
}

// Targets implements Referrer.
func (v *VRRPInstance) Targets() []Subject {
	return slices.Concat(
		KindCheckScript.allNamed(sortedNames(v.TrackScripts)...),
		KindVirtualServer.allNamed(sortedNames(v.TrackVirtualServers)...),
	)
}

// Targets implements Referrer.
func (v *AnycastAddress) Targets() []Subject {
	return slices.Concat(
		KindCheckScript.allNamed(v.TrackScripts...),
		KindVirtualServer.allNamed(v.TrackVirtualServers...),
		KindBGPPeer.allNamed(v.Peers...),
	)
}

// Targets implements Referrer.
func (v *VirtualServer) Targets() []Subject {
	return slices.Concat(v.HealthCheck.targets(), KindVRRPInstance.allNamed(v.Follow))
}

// Targets implements Referrer.
func (v *RealServer) Targets() []Subject { return v.HealthCheck.targets() }

// Targets implements Referrer.
func (v *RealServerGroup) Targets() (all []Subject) {
	for _, server := range v.Servers {
		all = append(all, server.Targets()...)
	}

	slices.SortFunc(all, compareSubjects)
	return slices.Compact(all)
}

// Targets implements Referrer.
func (v *IPVSSettings) Targets() []Subject {
	if v.ConnectionSync == nil {
		return nil
	}
	return KindVRRPInstance.allNamed(v.ConnectionSync.Follow)
}

func (v *HealthCheck) targets() []Subject {
	if v == nil || v.Script == nil {
		return nil
	}
	return KindCheckScript.allNamed(v.Script.Name)
}

// allNamed returns the objects of this kind with these names. An empty name is an unset attribute.
func (k Kind) allNamed(names ...string) (all []Subject) {
	for _, name := range names {
		if name != "" {
			all = append(all, k.Named(name))
		}
	}
	return all
}

func compareSubjects(a, b Subject) int {
	return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
}

// IsReferable reports whether an object of this kind can be among the targets of a Referrer.
func (k Kind) IsReferable() bool {
	return k == KindCheckScript || k == KindVirtualServer || k == KindVRRPInstance || k == KindBGPPeer
}

// References has the objects that refer to each target, in no particular order.
type References map[Subject][]Subject

func (r References) add(from Subject, targets []Subject) {
	for _, target := range targets {
		r[target] = append(r[target], from)
	}
}

// Targets returns the targets in order.
func (r References) Targets() []Subject { return slices.SortedFunc(maps.Keys(r), compareSubjects) }

// References returns all references between objects. The servers of a group appear individually.
func (d Desired) References() References {
	all := References{}
	for name, v := range d.VRRPInstances {
		all.add(KindVRRPInstance.Named(name), v.Targets())
	}
	for name, v := range d.AnycastAddresses {
		all.add(KindAnycastAddress.Named(name), v.Targets())
	}
	for name, v := range d.VirtualServers {
		all.add(KindVirtualServer.Named(name), v.Targets())
	}
	if d.IPVSSettings != nil {
		all.add(KindIPVSSettings.Named(IPVSSettingsKey), d.IPVSSettings.Targets())
	}

	// There may be thousands of servers, and few have a check of their own.
	for service, servers := range d.RealServers {
		for address, v := range servers {
			if targets := v.Targets(); targets != nil {
				all.add(KindRealServer.Named(ServerKey{service, address}.String()), targets)
			}
		}
	}
	return all
}

// MissingReferences returns the references to objects that do not exist. It omits BGP peers, because an anycast address
// may name those of other directors.
func (d Desired) MissingReferences() References {
	all := d.References()
	maps.DeleteFunc(all, func(target Subject, _ []Subject) bool {
		exists, _ := d.Has(target.Kind, target.Name)
		return exists || target.Kind == KindBGPPeer
	})
	return all
}

// MissingReferences is Desired.MissingReferences for the objects of a snapshot.
func (s *Snapshot) MissingReferences() References { return s.referrers().MissingReferences() }

// referrers returns the objects of a snapshot that can refer to others, and the check scripts.
func (s *Snapshot) referrers() Desired {
	d := Desired{
		VRRPInstances:    Specs(s.VRRPInstances),
		AnycastAddresses: Specs(s.AnycastAddresses),
		CheckScripts:     Specs(s.CheckScripts),
	}
	if s.IPVSSettings != nil {
		d.IPVSSettings = &s.IPVSSettings.Spec
	}

	// Set fails only for an invalid key, which a director does not store.
	for name, service := range s.VirtualServers {
		_ = d.Set(Change{Kind: KindVirtualServer, Key: name, Value: service.Spec})
		for address, server := range service.RealServers {
			_ = d.Set(Change{Kind: KindRealServer, Key: name + "/" + address, Value: server.Spec})
		}
	}
	return d
}

// DroppedReference returns the PlanIntent.Creates of a note whose object no longer refers to a target after the plan.
func DroppedReference(target Subject) Fingerprint {
	return Fingerprint("drops-" + strings.Trim(ETag(target), `"`))
}

// FixMissingReference is the advice for a reference to an object that does not exist.
const FixMissingReference = "restore the object, or change or remove the reference, and apply again"

// DescribeReferrers completes a sentence about a deleted target. It names the referrers, and what the loss does to them.
func DescribeReferrers(target Subject, referrers []Subject) string {
	names := map[Kind][]string{}
	for _, from := range slices.SortedFunc(slices.Values(referrers), compareSubjects) {
		names[from.Kind] = append(names[from.Kind], from.Name)
	}

	var clauses []string
	for _, kind := range slices.Sorted(maps.Keys(names)) {
		who := kind.Named(FirstFew(names[kind])).String()
		if kind == KindIPVSSettings {
			who = "connection_sync"
		}
		clauses = append(clauses, fmt.Sprintf("%s, so %s", who, effectOfLoss(kind, target.Kind)))
	}
	return "is still used by " + strings.Join(clauses, "; and by ")
}

// effectOfLoss describes what happens to a referrer without its target.
func effectOfLoss(referrer, target Kind) string {
	switch {
	case referrer == KindVRRPInstance:
		return "that tracker is frozen and causes no failover"
	case referrer == KindIPVSSettings:
		return "no connections are sent to the other directors"
	case target == KindVRRPInstance:
		return "the service is not in the IPVS table"
	case target == KindBGPPeer:
		return "that router loses the route within an hour"
	case target == KindVirtualServer:
		return "the address counts as failed"
	case referrer == KindAnycastAddress:
		return "the route no longer follows that check"
	}
	return "that health check detects no failure or recovery"
}
