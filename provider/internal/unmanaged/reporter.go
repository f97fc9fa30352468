package unmanaged

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Reporter reports once for a plan. The zero value is ready for use.
type Reporter struct {
	mu       longlock.Mutex
	reported map[string]bool // by director
}

// maxListed is how many objects or services a warning names.
const maxListed = 20

// Report warns of what is unmanaged on those directors that no earlier call has covered. If that counts as drift, it returns
// a description for the director_status of the calling resource. own is that resource's object.
func (r *Reporter) Report(ctx context.Context, diags *diag.Diagnostics, policy cluster.UnmanagedPolicy, directors []*cluster.Director,
	own cluster.ObjectID,
) (drift string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	anyUncovered := slices.ContainsFunc(directors, func(d *cluster.Director) bool { return !r.reported[d.Name] })
	if policy == cluster.UnmanagedIsIgnored || !anyUncovered {
		return ""
	}

	snapshots := cluster.Snapshots(ctx, directors).Values()
	names := slices.Concat(r.warnOfObjects(diags, snapshots, own), r.warnOfServices(diags, snapshots))

	if r.reported == nil {
		r.reported = map[string]bool{}
	}
	for _, d := range directors {
		r.reported[d.Name] = true
	}

	if len(names) == 0 || policy != cluster.UnmanagedIsDrift {
		return ""
	}
	return "unmanaged objects: " + spec.FirstFew(names)
}

// warnOfObjects returns the names of the objects that it has warned of.
func (r *Reporter) warnOfObjects(diags *diag.Diagnostics, snapshots map[string]*spec.Snapshot, own cluster.ObjectID) (names []string) {
	var lines []string
	for _, o := range Find(snapshots) {
		isOwn := o.Type == "lvs_"+string(own.Kind) && o.ImportID == own.Key
		isNew := slices.ContainsFunc(o.Directors, func(d string) bool { return !r.reported[d] })
		if isNew && !isOwn {
			names = append(names, o.Type+" "+o.ImportID)
			lines = append(lines, fmt.Sprintf("%s %s on %s, created by %q", o.Type, o.ImportID, strings.Join(o.Directors, ", "), o.CreatedBy))
		}
	}

	if len(lines) > 0 {
		diags.AddWarning("Directors Have Unmanaged Objects", "These were created through the API, and no resource manages them:\n\n"+
			list(lines, "lvs_unmanaged_objects")+"\n\nAn apply leaves them in service. Import them, or delete them through the API. "+ignoreAdvice)
	}
	return names
}

// warnOfServices returns the names of the IPVS services that it has warned of. They are no objects, so they cannot be imported.
func (r *Reporter) warnOfServices(diags *diag.Diagnostics, snapshots map[string]*spec.Snapshot) (names []string) {
	having := map[string][]string{}
	for _, director := range slices.Sorted(maps.Keys(snapshots)) {
		if r.reported[director] {
			continue
		}
		for _, service := range snapshots[director].UnmanagedServices {
			having[service] = append(having[service], director)
		}
	}

	var lines []string
	for _, service := range slices.Sorted(maps.Keys(having)) {
		names = append(names, "IPVS service "+service)
		lines = append(lines, service+" on "+strings.Join(having[service], ", "))
	}

	if len(lines) > 0 {
		diags.AddWarning("Directors Have Unmanaged IPVS Services", "Another program created these on the address of a virtual server:\n\n"+
			list(lines, "lvs_ipvs_table")+"\n\nThe agent leaves them in service, but does not recreate them after a reboot, or on another "+
			"director at a failover. To keep one, add an lvs_virtual_server with its address, port and forwarding method, and all of "+
			"its real servers in the same apply: the agent then removes any other server. Delete one that no client needs with ipvsadm -D. "+ignoreAdvice)
	}
	return names
}

const ignoreAdvice = `If another tool manages them, set on_unmanaged = "ignore" in the provider.`

// list indents the first lines, and refers to a data source for the rest.
func list(lines []string, dataSource string) string {
	if more := len(lines) - maxListed; more > 0 {
		lines = append(lines[:maxListed:maxListed], fmt.Sprintf("and %d more: see the data source %s", more, dataSource))
	}
	return "  " + strings.Join(lines, "\n  ")
}
