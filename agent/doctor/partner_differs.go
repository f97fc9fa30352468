package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func partnerDiffers() Cause {
	return Cause{
		Name:    "partner_differs",
		Symptom: "A service works until a failover: the other director has a different version or different objects",
		Remedy:  "Upgrade the older director. Run `terraform apply` with both in the provider's `directors`",
		find:    findPartnerDiffers,
	}
}

func findPartnerDiffers(ctx context.Context, d *Director) (all spec.Warnings, _ error) {
	if len(d.Desired.VRRPInstances) == 0 && len(d.Status.AnycastAddresses) == 0 {
		return nil, nil // there are no partners
	}

	partners, err := d.Partners(ctx)
	for _, p := range partners {
		where := "director " + p.Name
		if p.Version != d.Status.Version {
			all = append(all, spec.Warning{
				Object:  spec.Subject{Name: where},
				Message: fmt.Sprintf("that director runs lvs-agent %s, and this one runs %s", p.Version, d.Status.Version),
				Fix:     "upgrade the older director; this causes no downtime",
			})
		}
		if diffs := differences(shared(d.Desired, d.Own, p), shared(p.Desired(), p, d.Own)); len(diffs) > 0 {
			all = append(all, spec.Warning{
				Object:  spec.Subject{Name: where},
				Message: "its desired state differs from this director's: " + spec.FirstN(diffs, maxListed),
				Fix:     spec.FixByRunning("with both in the provider's directors, review and fix the differences with", "terraform apply"),
			})
		}
	}
	return all, err
}

// shared returns a director's objects without those that the configuration keeps off another director. Without both snapshots
// it returns all.
func shared(d spec.Desired, own, other *spec.Snapshot) spec.Desired {
	if own == nil || other == nil {
		return d
	}

	var local []spec.Change
	for _, kind := range spec.ObjectKinds() {
		for _, key := range kind.Keys(d) {
			belongsOnBoth := own.OwnershipOf(kind.Kind, key).BelongsOn(other) && other.OwnershipOf(kind.Kind, key).BelongsOn(own)
			if !belongsOnBoth {
				local = append(local, spec.Change{Kind: kind.Kind, Key: key})
			}
		}
	}
	d, _ = d.With(local...) // the keys exist
	return d
}

// differences lists the objects that differ between two directors of a cluster.
func differences(here, there spec.Desired) (all []string) {
	all = append(all, unlike("VRRP instance", common(here.VRRPInstances), common(there.VRRPInstances))...)
	all = append(all, unlike("virtual server", commonServices(here.VirtualServers), commonServices(there.VirtualServers))...)

	servers := func(d spec.Desired) map[string]spec.RealServer {
		byKey := map[string]spec.RealServer{}
		for key, v := range d.RealServers.All() {
			v.Weight = 0 // ignore_changes lets each director have its own
			byKey[key.String()] = v
		}
		return byKey
	}
	all = append(all, unlike("real server", servers(here), servers(there))...)

	all = append(all, unlike("check script", commonScripts(here.CheckScripts), commonScripts(there.CheckScripts))...)
	if spec.ETag(commonSettings(here.IPVSSettings)) != spec.ETag(commonSettings(there.IPVSSettings)) {
		all = append(all, "IPVS settings")
	}
	return all
}

// commonScripts returns check scripts without their commands, which may differ between directors.
func commonScripts(scripts map[string]spec.CheckScript) map[string]spec.CheckScript {
	all := map[string]spec.CheckScript{}
	for name, v := range scripts {
		v.Command = nil
		all[name] = v
	}
	return all
}

// commonServices returns virtual servers without the commands of their hooks, which may differ between directors.
func commonServices(services map[string]spec.VirtualServer) map[string]spec.VirtualServer {
	all := map[string]spec.VirtualServer{}
	for name, v := range services {
		all[name] = v.WithoutHookCommands()
	}
	return all
}

// commonSettings returns settings without the network interface, which may differ between directors.
func commonSettings(of *spec.IPVSSettings) (common spec.IPVSSettings) {
	if of == nil {
		return common
	}
	common = *of
	if of.ConnectionSync != nil {
		sync := *of.ConnectionSync
		sync.Interface = ""
		common.ConnectionSync = &sync
	}
	return common
}

func unlike[V any](kind string, here, there map[string]V) (all []string) {
	names := maps.Clone(here)
	maps.Copy(names, there)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		a, isHere := here[name]
		b, inRemote := there[name]
		if spec.HiddenFields(b) != nil { // this director's certificate is not known as a partner's
			a = spec.Hide(a)
		}
		if isHere != inRemote || spec.ETag(a) != spec.ETag(b) {
			all = append(all, kind+" "+name)
		}
	}
	return all
}

// common reduces instances to the fields that must match on all routers of a virtual router.
func common(instances map[string]spec.VRRPInstance) map[string]spec.VRRPInstance {
	all := map[string]spec.VRRPInstance{}
	for name, v := range instances {
		c := spec.DefaultVRRPInstance()
		c.VirtualRouterID = v.VirtualRouterID
		c.Version = v.Version
		c.AdvertisementInterval = v.AdvertisementInterval
		c.VirtualAddresses = v.VirtualAddresses
		c.VirtualMAC = v.VirtualMAC
		c.AcceptMode = new(v.Accepts())
		c.SyncGroup = v.SyncGroup
		all[name] = c
	}
	return all
}

// maxListed is the maximum number of objects that a finding lists.
const maxListed = 5
