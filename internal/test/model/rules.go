package model

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// observation is what happened during one change.
type observation struct {
	class edit.Class
	// forced reports that a protocol may force an interruption. A plan cannot excuse any other.
	forced bool
	// joins reports that a server joins working ones, which a director can probe only after the write.
	joins bool
	// plan is the output of the saved plan, if there was one.
	plan string
	// apply is the result of the apply, or of the plan if that failed.
	apply Result
	traffic
	// synced reports that the directors share their connections, so that no failover resets one.
	synced bool
	// companions share the VRRP instance of the edited service.
	companions []string
	// episodes are the step's faults.
	episodes []episode
	// before is the configuration at their start, and recovery how long a director needs to take over after one has ended.
	before   edit.Config
	recovery time.Duration
	// unfinished is when the directors may run only a part of the change: from the apply until its repair has taken effect.
	unfinished period
	// excuses is what the step's faults may cost.
	excuses excuses
	promise promise
	// ignored is an explicit request without effect, and overreach what a token did beyond its limits.
	ignored, overreach error
	// difference is how the site still differs from the configuration.
	difference error
	// untruth is how a director's verdict contradicts the client afterward.
	untruth error
	// falseWarning is a warning that the apply has refuted.
	falseWarning error
	// deadPort is what a client gets at the port of a cutover afterward.
	deadPort error
}

// observe begins the observation of a change.
func observe(class edit.Class, forced bool, from, lasting edit.Config) observation {
	return observation{
		class: class, forced: forced || edit.LeavesDirectRouting(from, lasting),
		synced: from.SyncsConnections() && lasting.SyncsConnections(), companions: from.Companions(),
	}
}

// addLateAnnouncements lets an apply announce what its plan could not know.
func (o *observation) addLateAnnouncements(step edit.Step) {
	if step.HasUnknown() {
		o.plan += o.apply.Output
	}
}

// The names of the rules.
const (
	ruleRightEdits  = "right edits succeed"
	ruleMistakes    = "mistakes fail"
	ruleAnnounced   = "requested outages are announced"
	ruleWarnings    = "warnings are true"
	ruleCutover     = "a cutover leaves its port served"
	ruleServed      = "new connections are served"
	ruleFollows     = "the VIP follows the service"
	rulePortReuse   = "reused source ports are served"
	ruleSurvival    = "open connections survive"
	ruleDrains      = "drains keep connections"
	ruleResets      = "drains end with a reset"
	ruleCleanup     = "drains leave nothing behind"
	ruleUndone      = "failed moves are undone"
	ruleNotUndone   = "working moves stay"
	ruleOneHolder   = "one director holds a VIP"
	ruleConvergence = "directors hold the configuration"
	ruleStatus      = "status tells the truth"
	ruleRequests    = "operators get what they request"
	ruleGrants      = "tokens stay within their limits"
	ruleAccess      = "rejected clients get nothing"
)

// rules is the oracle. Each rule returns an error if an observation violates it.
var rules = []struct {
	name  string
	check func(observation) error
}{
	{ruleRightEdits, rightEditsSucceed},
	{ruleMistakes, mistakesFail},
	{ruleAnnounced, requestsAreAnnounced},
	{ruleWarnings, func(o observation) error { return o.falseWarning }},
	{ruleCutover, func(o observation) error { return o.deadPort }},
	{ruleUndone, failedMovesAreUndone},
	{ruleNotUndone, workingMovesStay},
	{ruleServed, func(o observation) error { return o.unserved(fresh) }},
	{ruleFollows, vipFollowsService},
	{rulePortReuse, func(o observation) error { return o.unserved(reused) }},
	{ruleSurvival, openConnectionsSurvive},
	{ruleDrains, drainsKeepConnections},
	{ruleResets, drainsEndWithAReset},
	{ruleCleanup, func(o observation) error { return o.remains }},
	{ruleOneHolder, oneDirectorHolds},
	{ruleConvergence, func(o observation) error { return o.difference }},
	{ruleStatus, func(o observation) error { return o.untruth }},
	{ruleRequests, func(o observation) error { return o.ignored }},
	{ruleGrants, func(o observation) error { return o.overreach }},
	{ruleAccess, rejectedClientsGetNothing},
}

// The warnings by which a plan announces an interruption.
var (
	announcesElection = regexp.MustCompile(`Warning: .* Down for About (\S+)`)
	announcesFailover = regexp.MustCompile(`Warning: .* (Fails Over Once|Cause a Failover|Its Active Director|Down Briefly|Changes Its MAC)`)
	announcesRisk     = regexp.MustCompile(`Warning: (?:Replacing )?Virtual Server .* (May Be Interrupted|Breaks? Its Open Connections|Cause an Outage)`)
	announcesOutage   = regexp.MustCompile(`Warning: (.* the Last Server of|Replacing the Servers of)`)
)

// interruptionMargin is how much longer than announced an interruption may last.
const interruptionMargin = 3 * time.Second

// rollbackTime is the most that a mistake may cost if only traffic can show it.
const rollbackTime = 5 * time.Second

func rightEditsSucceed(o observation) error {
	if o.apply.Err != nil && (o.class == edit.Right || o.class == edit.Request) {
		return errors.New(o.apply.firstError())
	}
	return nil
}

// malfunction matches errors that are no rejection of an edit: a fault in the provider, or in the generated HCL.
var malfunction = regexp.MustCompile(
	`Error: (Provider produced|Provider returned|Plugin did not respond|Unsupported a|Reference to undeclared|Cycle|Invalid expression).*`)

func mistakesFail(o observation) error {
	switch {
	case o.class != edit.Mistake && o.class != edit.Slip:
		return nil
	case errors.Is(o.apply.Err, context.DeadlineExceeded):
		return errors.New("the apply did not finish")
	case malfunction.MatchString(o.apply.Output):
		return errors.New(malfunction.FindString(o.apply.Output))
	case o.class == edit.Mistake && o.apply.Err == nil:
		return errors.New("the apply succeeded")
	}
	return nil
}

func requestsAreAnnounced(o observation) error {
	if o.class == edit.Request && !announcesOutage.MatchString(o.plan) {
		return errors.New("the plan did not warn that the service is left without a server")
	}
	return nil
}

func (o observation) unserved(u usage) error {
	losses := o.lossesOf(u)
	if len(losses) > 0 && losses[len(losses)-1].at-losses[0].at < o.announced() || o.class == edit.Request {
		losses = slices.DeleteFunc(losses, o.affects)
	}
	return describe(losses)
}

// openConnectionsSurvive accepts a reset after an announced failover only without connection sync, and a timeout only if
// the announced interruption is longer than the client's patience.
func openConnectionsSurvive(o observation) error {
	return describe(slices.DeleteFunc(o.lossesOf(busy, young, idle), func(l loss) bool {
		return o.affects(l) && o.announced() > 0 &&
			(!o.synced || announcesRisk.MatchString(o.plan) || !l.isReset() && o.announced() > requestTimeout/2)
	}))
}

func (l loss) isReset() bool { return errors.Is(l.err, syscall.ECONNRESET) }

func oneDirectorHolds(o observation) error {
	if splits := slices.DeleteFunc(slices.Clone(o.splits), o.excuses.split.contain); len(splits) > 0 {
		return fmt.Errorf("several did from %.1fs to %.1fs", splits[0].Seconds(), splits[len(splits)-1].Seconds())
	}
	return nil
}

// announced returns how long the edited service may be interrupted.
func (o observation) announced() time.Duration {
	if o.class == edit.Mistake && (o.forced || o.joins) && strings.Contains(o.apply.Output, "rolled back") {
		return rollbackTime
	}
	if !o.forced {
		return 0
	}
	if announcesRisk.MatchString(o.plan) {
		return interruptionMargin
	}
	if match := announcesElection.FindStringSubmatch(o.plan); match != nil {
		if d, err := time.ParseDuration(match[1]); err == nil {
			return d + interruptionMargin
		}
	}
	if announcesFailover.MatchString(o.plan) {
		return interruptionMargin
	}
	return 0
}

func (o observation) lossesOf(usages ...usage) []loss {
	return slices.DeleteFunc(slices.Clone(o.losses), func(l loss) bool { return !slices.Contains(usages, l.usage) || o.excuses.cover(l) })
}

// affects reports whether the plan's announcement is about the service of a loss.
func (o observation) affects(l loss) bool {
	return l.service == edit.EditedService ||
		slices.Contains(o.companions, l.service) && (announcesElection.MatchString(o.plan) || announcesFailover.MatchString(o.plan) || o.class == edit.Request)
}

func describe(losses []loss) error {
	if len(losses) == 0 {
		return nil
	}
	first, last := losses[0], losses[len(losses)-1]
	return fmt.Errorf("%d failed from %.1fs to %.1fs; the first was %s: %s", len(losses), first.at.Seconds(), last.at.Seconds(),
		first.usage, strings.ReplaceAll(first.err.Error(), "\n", ", "))
}
