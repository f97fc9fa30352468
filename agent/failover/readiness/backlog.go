package readiness

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A planned move between writable databases waits until the successor has applied what the holder had written when the move was
// requested. It cannot wait for later writes, because they never end.

// maxMarkWait is the longest check interval for which a move waits for the holder's next run.
const maxMarkWait = successorWait / 3

// ScriptStatuses has the check scripts of each director that responds. This director's name is empty.
type ScriptStatuses map[string]map[string]spec.CheckScriptStatus

// backlog follows one planned move. The zero value is ready to use.
type backlog struct {
	began time.Time
	// marks are by check script.
	marks map[string]*mark
}

// mark is the holder's position. It is final once its check has run after the request.
type mark struct {
	runs    uint64
	written spec.Progress
	isFinal bool
	// reportedBy is when every director has run its check since the position was read.
	reportedBy time.Time
}

// lagging returns why directors may lack earlier writes of an instance's database. It omits those whose lag cannot be read.
func (b *backlog) lagging(ctx context.Context, f facts, instance string, read func(context.Context) ScriptStatuses) map[string]string {
	scripts := serving.WritableTrackers(f.own, f.own.VRRPInstances[instance].Spec)
	holder, hasHolder := f.holderOf(instance)
	if len(scripts) == 0 || !hasHolder {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	statuses := read(ctx)

	lagging := map[string]string{}
	for _, script := range scripts {
		m := b.markOf(script, f.own.CheckScripts[script].Spec, statuses[holder][script])

		// Otherwise the backup whose check happens to run first would get the VIPs, and not the best one.
		awaitsOthers := time.Now().Before(m.reportedBy) && statuses.anyTrails(script, m.written)

		for director, theirs := range statuses {
			switch trails, known := theirs[script].Progress.Trails(m.written); {
			case director == holder, !known:
			case trails:
				lagging[director] = "its database has not applied the earlier writes yet, because it lags or is locked"
			case !m.isFinal, awaitsOthers:
				lagging[director] = "its replication lag is being measured"
			}
		}
	}
	return lagging
}

func (all ScriptStatuses) anyTrails(script string, source spec.Progress) bool {
	for _, theirs := range all {
		if trails, _ := theirs[script].Progress.Trails(source); trails {
			return true
		}
	}
	return false
}

func (b *backlog) markOf(name string, script spec.CheckScript, holder spec.CheckScriptStatus) *mark {
	if b.marks == nil {
		b.began, b.marks = time.Now(), map[string]*mark{}
	}
	if b.marks[name] == nil {
		b.marks[name] = &mark{runs: holder.Runs}
	}

	m := b.marks[name]
	if !m.isFinal {
		m.written, m.reportedBy = holder.Progress, time.Now().Add(min(script.Interval.Std(), maxMarkWait)+minPoll)
		m.isFinal = holder.Runs != m.runs || script.Interval.Std() > maxMarkWait
	}
	return m
}

func (f facts) holderOf(instance string) (director string, found bool) {
	for name, s := range f.cluster() {
		if s != nil && s.VRRPInstances[instance].Status.State == spec.InstanceActive {
			return name, true
		}
	}
	return "", false
}

// backlogs follows the moves that one loop considers, by instance. The zero value is ready to use.
type backlogs map[string]backlog

// measure returns the lagging directors for some instances, and forgets the others. Such a move may wait for hours, so its mark is
// renewed as often as a failover would give up.
func (all *backlogs) measure(ctx context.Context, f facts, instances []string, read func(context.Context) ScriptStatuses) rules.Lag {
	remaining, lagging := backlogs{}, rules.Lag{}
	for _, instance := range instances {
		b := (*all)[instance]
		if time.Since(b.began) > successorWait {
			b = backlog{}
		}

		lagging[instance] = b.lagging(ctx, f, instance, read)
		remaining[instance] = b
	}

	*all = remaining
	return lagging
}

// UncheckedLag returns a warning if a failover of an instance could not wait for a backup's database, or "".
func (g *Gate) UncheckedLag(ctx context.Context, instance string) string {
	own := g.Self(ctx)
	scripts := serving.WritableTrackers(own, own.VRRPInstances[instance].Spec)
	if len(scripts) == 0 {
		return ""
	}

	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	if slices.ContainsFunc(scripts, g.Scripts(ctx).hidesLag) {
		return "replication lag was not checked, so the successor may lack recent writes: check the grants of the check's user"
	}
	return ""
}

// hidesLag reports whether a working database cannot be compared with this director's, or none can.
func (all ScriptStatuses) hidesLag(script string) bool {
	compared := false
	for director, theirs := range all {
		switch _, known := theirs[script].Progress.Trails(all[self][script].Progress); {
		case director == self:
		case known:
			compared = true
		case theirs[script].Passing:
			return true
		}
	}
	return !compared
}
