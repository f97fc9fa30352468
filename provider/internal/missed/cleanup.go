package missed

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/client/catchup"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

// PlanCleanup returns what an apply would delete, by director. Terraform never calls a destroyed resource again, so the
// first resource that calls it gets the result, and shows it as its own drift.
func (l *Log) PlanCleanup(ctx context.Context, diags *diag.Diagnostics, keepers []*cluster.Director) map[string]string {
	defer l.lock(ctx, keepers)()
	if l.planned {
		return nil
	}

	leftovers := map[string]string{}
	returned := l.returned(ctx)
	for _, name := range slices.Sorted(maps.Keys(returned)) {
		s := returned[name]
		pending := slices.DeleteFunc(l.of(name), func(m spec.MissedChange) bool { return !m.Pending(s) })
		deletes := catchup.Deletes(pending)

		var lines []string
		for _, m := range deletes {
			line := "  " + m.Object()
			if s.ETagOf(m.Kind, m.Key) != m.ETag {
				line += " (changed since, so it needs `lvs-agent catch-up --force`)"
			}
			lines = append(lines, line)
		}
		if lines == nil {
			continue
		}

		l.planned = true
		leftovers[name] = fmt.Sprintf("%s still has the destroyed %s", name, spec.DescribeMissed(deletes))
		diags.AddWarning("Director "+name+" Has Destroyed Objects", fmt.Sprintf("These were destroyed while %[1]s was "+
			"unreachable:\n\n%[2]s\n\nThe apply deletes them there, unless they have changed since. You can also run "+
			"`lvs-agent catch-up` on %[1]s.", name, strings.Join(lines, "\n")))
	}
	return leftovers
}

// Leftovers returns the deletes that an apply would make up for on a director. It returns them only once.
func (l *Log) Leftovers(ctx context.Context, d *cluster.Director) []spec.MissedChange {
	defer l.lock(ctx, nil)()
	deletes := catchup.Deletes(l.of(d.Name))
	if len(deletes) == 0 || l.listed[d.Name] {
		return nil
	}

	l.listed[d.Name] = true
	s, err := d.Snapshot(ctx)
	return slices.DeleteFunc(deletes, func(m spec.MissedChange) bool { return err != nil || !m.Pending(s) })
}

// Spare keeps CleanUp from deleting an object that a resource is about to write.
func (l *Log) Spare(directors []*cluster.Director, id cluster.ObjectID) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, d := range directors {
		l.spared[changeOf(d.Name, id).ID()] = true
	}
}

// CleanUp makes the missed deletes that cost no traffic now. Every write calls it before and after, so the one that
// completes a replacement removes the old object.
func (l *Log) CleanUp(ctx context.Context, diags *diag.Diagnostics, keepers []*cluster.Director) {
	defer l.lock(ctx, keepers)()
	for name, s := range l.returned(ctx) {
		if !l.swept[name] {
			l.swept[name] = true
			settled := slices.DeleteFunc(l.of(name), func(m spec.MissedChange) bool { return m.Pending(s) })
			l.forget(ctx, settled...)
		}

		l.cleanUp(ctx, diags, l.cluster.Directors[name], s)
	}
}

func (l *Log) cleanUp(ctx context.Context, diags *diag.Diagnostics, d *cluster.Director, s *spec.Snapshot) {
	changes := l.of(d.Name)
	lacksWrites := slices.ContainsFunc(changes, func(m spec.MissedChange) bool { return !m.Deleted })

	var done []spec.MissedChange
	waited := false
	for _, m := range catchup.Deletes(changes) {
		if l.spared[m.ID()] {
			continue
		}

		// An object with traffic stays until whatever may replace it has been written and checked.
		if CarriesTraffic(s, cluster.ObjectID{Kind: m.Kind, Key: m.Key}) {
			if lacksWrites || l.hasHeir(m) || l.isStagedElsewhere(ctx, m) {
				continue
			}
			if !waited {
				waited = true
				awaitFirstChecks(ctx, d)
			}
		}

		if err := catchup.Delete(ctx, d.Client, s, m, l.deleteOptions(m)); err != nil {
			l.spared[m.ID()] = true
			diags.AddWarning("Destroyed Object Remains on Director "+d.Name,
				fmt.Sprintf("%s was destroyed while %s was unreachable, and "+
					"was not deleted now: %v. To delete it, run `lvs-agent catch-up --force` on %[2]s.", m.Object(), d.Name, err))
			continue
		}
		done = append(done, m)
	}

	l.forget(ctx, done...)
}

// deleteOptions returns the options of a missed delete. It needs mu.
func (l *Log) deleteOptions(m spec.MissedChange) client.DeleteOptions {
	// A delete that this apply has skipped is still part of its plan, whose other writes may be yet to come.
	ofThisApply := l.recorded[m.ID()]
	options := client.DeleteOptions{IfMatch: m.ETag, Verify: ofThisApply && l.cluster.Verify}

	// If the plan's notes keep the object on the other directors, they keep it on this one too.
	keepsForHeir := func(keeper *spec.Snapshot) bool { return awaitsHeir(keeper, m) }
	if ofThisApply || slices.ContainsFunc(slices.Collect(maps.Values(l.keepers)), keepsForHeir) {
		options.Plan = spec.AnyPlan
		options.Origin = l.cluster.Origin
	}
	return options
}

// CarriesTraffic reports whether clients may depend on an object until its replacement exists. That does not apply to the
// source of a VIP, which conflicts with its replacement.
func CarriesTraffic(s *spec.Snapshot, id cluster.ObjectID) bool {
	switch id.Kind {
	case spec.KindRealServer, spec.KindRealServerGroup, spec.KindVirtualServer:
		return serving.Carries(s, cluster.NameIn(id.Key))
	case spec.KindBGPPeer:
		return serving.HoldsAny(s)
	}
	return false
}

// hasHeir reports whether another resource has the object on the other directors, and so will take it over.
func (l *Log) hasHeir(m spec.MissedChange) bool {
	for name, s := range l.keepers {
		if name != m.Director && s.ETagOf(m.Kind, m.Key) != "" && !m.Pending(s) {
			return true
		}
	}
	return false
}

// awaitsHeir reports whether a director keeps a destroyed object, or a server of a destroyed group, for another resource.
func awaitsHeir(s *spec.Snapshot, m spec.MissedChange) bool {
	if m.Kind == spec.KindRealServerGroup {
		for address := range s.VirtualServers[m.Key].RealServers {
			if s.OwnershipOf(spec.KindRealServer, m.Key+"/"+address).Released {
				return true
			}
		}
	}

	return s.OwnershipOf(m.Kind, m.Key).Released
}

// isStagedElsewhere reports whether another director still waits for the rest of the edit that deleted a server. That
// apply failed, so the replacements were never written and are not recorded as missed.
func (l *Log) isStagedElsewhere(ctx context.Context, m spec.MissedChange) bool {
	service := cluster.NameIn(m.Key)
	for name, s := range l.keepers {
		if name == m.Director || s.VirtualServers[service].Status.StagedUntil.IsZero() {
			continue
		}

		// The stage may have ended since the snapshot.
		now, err := l.cluster.Directors[name].Client.VirtualServers().Get(ctx, service)
		if err == nil && !now.Status.StagedUntil.IsZero() {
			return true
		}
	}
	return false
}

// awaitFirstChecks gives the servers and BGP sessions that a director has just got a bounded time to come up.
func awaitFirstChecks(ctx context.Context, d *cluster.Director) {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()

	startup := wait.For{What: "the first health checks and BGP sessions", Directors: []string{d.Name}, Poll: 250 * time.Millisecond}

	// The cleanup continues in any case.
	_ = startup.Until(ctx, func() (bool, error) {
		s, err := d.Client.Snapshot(ctx)
		return err == nil && !serving.Starting(s), err
	})
}
