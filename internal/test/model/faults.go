package model

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// syncDelay is how long the kernel may take to report a new connection to the other directors.
const syncDelay = 3 * time.Second

// flapPeriod is how long a flapping server stays up or down.
const flapPeriod = 4 * time.Second

// obstacles are the faults that may fail a right edit. It has to succeed when they are over.
var obstacles = []edit.FaultKind{
	edit.Shutdown, edit.Crash, edit.Wipe, edit.Partition, edit.Unplug, edit.CutOff, edit.Deaf, edit.Mute, edit.APIDown, edit.DiskStall,
	edit.DiskFull, edit.Freeze, edit.ServerDies, edit.ServerFlaps, edit.DeleteServer, edit.Drain,
}

var asksForAnotherApply = regexp.MustCompile(`Warning: (Director Unreachable|A Moved VIP Remains)`)

// The findings of actors, as opposed to failures of the test.
type (
	ignoredError   struct{ error }
	overreachError struct{ error }
)

// runFaults runs a step's faults and its edit concurrently. Then it applies t.Final, as an operator would, and judges the
// traffic of all of that.
func (r *runner) runFaults(ctx context.Context, step edit.Step, t edit.Transition) error {
	edits, saved, lasting := len(step.Edits) > 0, step.Event == edit.Saved, t.Edited
	if t.Class == edit.Mistake {
		lasting = t.Final
	}
	o := observe(t.Class, t.Forced, t.Prepared, lasting)
	if err := r.write(step, t.Edited); err != nil {
		return err
	}
	r.terraform.Setenv("LVS_ON_UNREACHABLE", "warn")
	if edits && (saved || o.forced) {
		o.apply = r.terraform.SavePlan(ctx)
		o.plan = o.apply.Output
	}
	r.logf("start of the faults\n%s", t.Edited.HCL(step.Sources...))
	w := r.startWatch(ctx, t.Prepared, t.Edited, lasting)
	w.beginChange()
	if !step.Has(edit.ProxySick) { // which the proxy's check may not notice
		lag := t.Prepared.TakeoverTime() + 2*max(t.Prepared.DetectionTime(), t.Edited.DetectionTime()) + r.site.Slack()
		w.running.Go(func() { o.untruth = r.pollVerdicts(ctx, w, t.Prepared, lag) })
	}
	time.Sleep(syncDelay)

	episodes, errs := make([]episode, len(step.Faults)), make([]error, len(step.Faults))
	var faults sync.WaitGroup
	ends := newFaultEnds(step.Faults)
	for i, f := range step.Faults {
		faults.Go(func() {
			defer close(ends[f])
			time.Sleep(f.At)
			ends.awaitEarlier(f)
			from := w.now()
			r.logf("begin of %s", f)
			errs[i] = r.runFault(ctx, f, t)
			r.logf("end of %s", f)
			f.Kind = t.Effect(f.Kind)
			episodes[i] = episode{f, period{from, w.now()}}
		})
	}
	var applying period
	if edits && o.apply.Err == nil {
		time.Sleep(edit.ApplyAt)
		applying.from = w.now()
		o.apply = r.applyIn(ctx, step.Pipeline, saved, func() {})
		applying.to = w.now()
		o.addLateAnnouncements(step)
		r.logf("end of the apply: %v", o.apply.Err)
	}
	faults.Wait()
	time.Sleep(preemptionTime)
	errs = append(errs, r.reinstate(ctx, w, t))

	r.terraform.Setenv("LVS_ON_UNREACHABLE", "error")
	repair := observation{class: edit.Right}
	// This warning leaves objects to the operator, so the sequence ends.
	abandoned := strings.Contains(o.apply.Output, "Was Not Recorded")
	incomplete := edits && (o.apply.Err != nil || !t.Edited.Equal(t.Final) || asksForAnotherApply.MatchString(o.apply.Output))
	if !abandoned && (incomplete || step.Has(edit.Wipe, edit.DeleteServer, edit.OldProvider)) {
		repair.apply = r.repair(ctx, t.Final)
	}
	repaired := w.now()
	if !abandoned && repair.apply.Err == nil {
		repair.difference = r.settle(ctx, t.Final)
	}
	o.traffic = w.stop(ctx)
	if !abandoned && repair.apply.Err == nil && repair.difference == nil {
		repair.untruth = r.awaitTruth(ctx, t.Final, true)
	}
	r.report.Changes++

	if o.apply.Err != nil && t.Class == edit.Right && obstructed(episodes, applying) {
		o.class, applying.to = edit.Slip, repaired
	}
	episodes = append(episodes, r.replicaEpisodes()...)
	o.episodes, o.before = episodes, t.Prepared
	o.recovery = t.Prepared.DetectionTime() + t.Prepared.TakeoverTime() + r.site.Slack()
	o.unfinished = period{applying.from, repaired + o.recovery}
	o.promise = promiseFor(episodes, t, r.site.Slack())
	o.excuses = excusesFor(episodes, t, r.topology, applying.to, repaired, r.site.Slack())
	o.excuses.unserved = append(o.excuses.unserved, o.untilUndone()...)
	for _, err := range errs {
		if errors.As(err, new(ignoredError)) {
			o.ignored = err
		} else if errors.As(err, new(overreachError)) {
			o.overreach = err
		} else if err != nil {
			return err
		}
	}
	if abandoned {
		return errors.Join(r.judge("faults", o), errDiverged)
	}
	return errors.Join(r.judge("faults", o), r.judge("repair", repair))
}

// faultEnds has a channel for each fault of a step, which is closed when the fault is over.
type faultEnds map[edit.Fault]chan struct{}

func newFaultEnds(faults []edit.Fault) faultEnds {
	ends := faultEnds{}
	for _, f := range faults {
		ends[f] = make(chan struct{})
	}
	return ends
}

// awaitEarlier waits for the faults that f repeats. A shutdown or an operator's request may take longer than planned.
func (ends faultEnds) awaitEarlier(f edit.Fault) {
	for earlier, ended := range ends {
		if f.Follows(earlier) {
			<-ended
		}
	}
}

// obstructed reports whether an obstacle, or the failure of both proxies, began before the end of an apply, or whether one
// proxy failed in the middle of it.
func obstructed(episodes []episode, apply period) bool {
	proxies := map[int]bool{}
	return slices.ContainsFunc(episodes, func(e episode) bool {
		if e.from > apply.to {
			return false
		}
		if e.Kind == edit.ProxyDies || e.Kind == edit.ProxySick {
			if proxies[e.Target] = true; e.from > apply.from {
				return true
			}
		}
		return slices.Contains(obstacles, e.Kind) || len(proxies) > 1
	})
}

// repair applies a configuration after faults. It adopts the objects whose creation Terraform could not confirm.
func (r *runner) repair(ctx context.Context, c edit.Config) Result {
	if err := r.terraform.Write(c.HCL()); err != nil {
		return Result{Err: err}
	}
	r.logf("start of the repair")
	r.terraform.Setenv("LVS_ADOPT_EXISTING", "true")
	defer r.terraform.Setenv("LVS_ADOPT_EXISTING", "false")
	return r.terraform.Apply(ctx, false, func() {})
}

// runFault returns when the fault is over.
func (r *runner) runFault(ctx context.Context, f edit.Fault, t edit.Transition) (err error) {
	d := r.directors[min(f.Target, len(r.directors))-1]
	boot := func() error { time.Sleep(f.Lasts); return d.boot(ctx) }
	switch f.Kind {
	case edit.Shutdown:
		return errors.Join(d.shutDown(), boot())
	case edit.Wipe:
		return errors.Join(d.shutDown(), d.EraseDisk(), boot())
	case edit.Crash:
		d.down.Store(true)
		return errors.Join(d.Crash(), boot())
	case edit.Switchover, edit.Promote, edit.RestartsEmpty, edit.BootsWritable:
		return r.changeRoles(ctx, f)
	case edit.VIPBlocked, edit.VIPUnbound:
		return r.injectHidden(f, d, t.Prepared)
	case edit.RouterDies:
		return inject(f, r.directors...)
	case edit.ServerDies:
		return r.disconnect(f.Lasts, edit.Server{Address: serverOf(f, t)})
	case edit.ServersLate:
		return r.disconnect(f.Lasts, t.NewServers()...)
	case edit.ServerFlaps:
		for range 1 + f.Lasts/(3*flapPeriod) {
			err = errors.Join(err, r.disconnect(2*flapPeriod, edit.Server{Address: serverOf(f, t)}))
			time.Sleep(flapPeriod)
		}
		return err
	case edit.Failover:
		return r.failOver(ctx, d, f, t)
	case edit.Drain, edit.DeleteServer:
		return r.takeOut(ctx, f, t)
	case edit.WrongKey:
		return r.writeWrongKey(ctx, d, f, t.Prepared)
	case edit.ReaderPlans:
		return r.planAsReader(ctx, t.Edited.FollowUp(f.Target))
	case edit.AdminPlans:
		return r.planPullRequest(ctx, t.Edited.FollowUp(f.Target))
	case edit.ReaderGuesses:
		return r.guessAsReader(ctx, d, t.Prepared)
	case edit.OldProvider:
		return r.writeAsOldProvider(ctx, d)
	case edit.TeamApplies:
		return r.applyAsTeam(ctx, f, t.Prepared)
	case edit.TeamRequests:
		return r.requestAsTeam(ctx, d, f, t.Prepared)
	}
	return inject(f, d)
}

// inject sets a fault on some directors for as long as it lasts.
func inject(f edit.Fault, directors ...*node) (err error) {
	for _, d := range directors {
		err = errors.Join(err, d.SetFault(f.Kind, true))
		defer func() { err = errors.Join(err, d.SetFault(f.Kind, false)) }()
	}

	time.Sleep(f.Lasts)
	return err
}

func (r *runner) disconnect(lasts time.Duration, servers ...edit.Server) (err error) {
	for _, s := range servers {
		err = errors.Join(err, r.site.SetServer(s.Address.Addr(), false))
		defer func() { err = errors.Join(err, r.site.SetServer(s.Address.Addr(), true)) }()
	}
	time.Sleep(lasts)
	return err
}
