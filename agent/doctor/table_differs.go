package doctor

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/mobyipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tableTimeout limits the reading of the IPVS table.
const tableTimeout = 30 * time.Second

// tableDiffers checks the agent's view of the IPVS table with moby/ipvs, which shares no IPVS code with the agent's
// reader.
func tableDiffers() Cause {
	return Cause{
		Name:    "table_differs",
		Symptom: "The kernel's IPVS table differs from what `lvs-agent status` reports",
		Remedy:  "Run the agent in the host's network namespace, and stop other programs that write the table",
		find:    findTableDiffers,
	}
}

func findTableDiffers(ctx context.Context, d *Director) (spec.Warnings, error) {
	usesIPVS := d.Status.Dataplane == "kernel" && d.Status.IPVS.Available && len(d.Desired.VirtualServers) > 0
	if d.Now == nil || !usesIPVS {
		return nil, nil
	}

	ctx, cancel := context.WithTimeout(ctx, tableTimeout)
	defer cancel()

	var ids []spec.Identity
	for _, v := range d.Desired.VirtualServers {
		ids = append(ids, v.Identity())
	}
	table, err := mobyipvs.ReadServices(ctx, "", ids)
	if err != nil {
		return nil, err
	}

	after, err := d.Now(ctx)
	if err != nil {
		return nil, err
	}
	return d.compareTable(table, after), nil
}

// compareTable compares a table that was read between d.Status and after. It skips services that changed meanwhile, as
// in a slow start, and those that the agent already reports as degraded, on standby, staged or drifted.
func (d *Director) compareTable(table map[spec.Identity]mobyipvs.Service, after *spec.Status) (all spec.Warnings) {
	drifted := map[string]bool{}
	for _, drift := range slices.Concat(d.Status.Drift, after.Drift) {
		inTable := drift.Kind == spec.KindVirtualServer || drift.Kind == spec.KindRealServer
		if inTable && drift.Repaired.IsZero() {
			drifted[drift.Name] = true
		}
	}

	sameWeight := func(a, b spec.RealServerStatus) bool { return a.Weight == b.Weight }
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VirtualServers)) {
		was, reported := d.Status.VirtualServers[name]
		is := after.VirtualServers[name]
		was.Path, was.Discovery = is.Path, is.Discovery // they do not describe the table
		stable := was.VirtualServerState == is.VirtualServerState && maps.EqualFunc(was.RealServers, is.RealServers, sameWeight)
		knownToDiffer := drifted[name] || is.State == spec.ServiceDegraded || is.Standby != "" || !is.StagedUntil.IsZero()
		if !reported || !stable || knownToDiffer {
			continue
		}

		if difference := d.firstDifference(name, table); difference != "" {
			all = append(all, spec.Warning{
				Object:  spec.KindVirtualServer.Named(name),
				Message: "the kernel's table differs from the agent's status: " + difference,
				Fix: spec.FixByRunning("check that the agent runs in this network namespace and that no other program writes the table; "+
					"to compare them, run", "ipvsadm -Ln", "lvs-agent status"),
			})
		}
	}
	return all
}

// firstDifference describes how the table differs from a virtual server, or returns "".
func (d *Director) firstDifference(name string, table map[spec.Identity]mobyipvs.Service) string {
	v, status := d.Desired.VirtualServers[name], d.Status.VirtualServers[name]
	service, present := table[v.Identity()]
	if !present {
		return "the service is missing"
	}
	if service.Scheduler != v.Scheduler {
		return fmt.Sprintf("the scheduler is %s, not %s", service.Scheduler, v.Scheduler)
	}

	servers := d.Desired.RealServers[name]
	for _, address := range slices.SortedFunc(maps.Keys(servers), netip.AddrPort.Compare) {
		server := servers[address]
		reported := status.RealServers[address.String()]
		actual, present := service.Destinations[address]
		inService := present && reported.Healthy && !status.SorryServer

		switch {
		case !present && reported.Weight > 0:
			return fmt.Sprintf("real server %s is missing", address)
		case actual.Weight != uint16(reported.Weight):
			return fmt.Sprintf("real server %s has weight %d, not %d", address, actual.Weight, reported.Weight)
		// The entry of a server that is not in service may be the sorry server's, or left from before a restart.
		case inService && actual.Method != server.Method(&v):
			return fmt.Sprintf("real server %s does not use forwarding method %s", address, server.Method(&v))
		}
	}
	return ""
}
