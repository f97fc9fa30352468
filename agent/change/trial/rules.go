package trial

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rule is a row of the table under "Verified writes" in docs/decisions/applying-changes.md. Its functions do no I/O and take
// no lock, because they also run inside the store's transaction.
type rule struct {
	name    string
	matches func(*serviceWrite) bool
	// decide is nil if the rule leaves the write to its trial.
	decide func(*serviceWrite) verdict
}

// rulesBeforeTrial are in order of precedence.
var rulesBeforeTrial = []rule{
	{name: "Unverified", matches: isUnverified, decide: takeEffect},
	{name: "Untimely retry", matches: isUntimelyRetry, decide: keepStage},
	{name: "Service is down", matches: serviceIsDown, decide: takeEffect},
	{name: "Service is destroyed", matches: destroysService, decide: takeEffect},
	{name: "Replaced by a group", matches: isReplacedByGroup, decide: takeEffect},
	{name: "Stage shrinks", matches: shrinksStage, decide: takeEffectWithinStage},
	{name: "Fenced removal", matches: removesFencedServer, decide: takeEffect},
	{name: "Undo", matches: undoesCreate, decide: stageIfOnlyNewServersRemain},
	{name: "Ambiguous plan", matches: hasAmbiguousPlan}, // judge rejects it
	{name: "Missing VIP", matches: movesToMissingVIP},   // tryPlacement rejects it
	{name: "Incomplete plan", matches: awaitsMoreWrites, decide: stageIfHarmful},
	{name: "Service is emptied", matches: emptiesService, decide: takeEffect},
	{name: "Plain destroy", matches: destroysWithoutReplacement, decide: takeEffect},
}

// withoutTrial applies the first rule that matches. A write that is left undecided needs a trial.
func (s *serviceWrite) withoutTrial() (_ verdict, decided bool) {
	for _, r := range rulesBeforeTrial {
		if !r.matches(s) {
			continue
		}
		if r.decide == nil {
			return verdict{}, false
		}
		return r.decide(s), true
	}
	return verdict{}, false
}

func (s *serviceWrite) needsTrial() bool {
	_, decided := s.withoutTrial()
	return !decided
}

// takeEffect puts the stored form into effect, which ends any stage.
func takeEffect(*serviceWrite) verdict { return verdict{} }

// isUnverified matches a write whose client requests no verification.
func isUnverified(s *serviceWrite) bool {
	// An operator who deletes one server does not intend to force a staged edit through.
	if s.isManualDelete() && shrinksStage(s) {
		return false
	}

	return !s.Verify
}

// isUntimelyRetry matches a write of an unchanged virtual server that must not decide about its stage. During an outage it would
// skip the trial, and before the plan's writes of real servers it would fail the apply that corrects them.
func isUntimelyRetry(s *serviceWrite) bool {
	putsService := s.Kind == spec.KindVirtualServer && !s.Deletes
	if !putsService || !s.staged || !s.stored.from.Stages[s.stored.name].AwaitsWrite() {
		return false
	}

	was, is := s.stored.services()
	serversMayFollow := len(s.plan.Weights) > 0 || s.plan.AddsUnknown
	leavesItToServers := serversMayFollow && !s.plan.Settles
	return spec.Equal(was, is) && (s.level == down || leavesItToServers)
}

func keepStage(s *serviceWrite) verdict {
	return verdict{stagedBy: spec.StagedUntimelyRetry, review: s.level == down}
}

// serviceIsDown matches every write during an outage. There is no traffic to lose, and the write may be the fix.
func serviceIsDown(s *serviceWrite) bool { return s.level == down }

// destroysService matches the delete of the virtual server, which is an explicit request.
func destroysService(s *serviceWrite) bool { return s.Deletes && s.Kind == spec.KindVirtualServer }

// isReplacedByGroup matches the destroy of a single server's resource after a group has taken over. The group has written
// all of its servers, so no replacement is still to come.
func isReplacedByGroup(s *serviceWrite) bool {
	deletesServer := s.Deletes && s.Kind == spec.KindRealServer
	return deletesServer && !s.staged && s.stored.to.InGroup(s.Key)
}

// shrinksStage matches a write that only takes servers out of a stage which can serve without them. A stage can last for
// hours, and an explicit request must not wait that long.
func shrinksStage(s *serviceWrite) bool {
	if !s.independent() || !s.stored.onlyTakesOut() {
		return false
	}

	addresses := s.reweighed()
	return len(addresses) > 0 && s.servesWith(addresses)
}

func takeEffectWithinStage(s *serviceWrite) verdict {
	blocked := s.stored.from.Stages[s.stored.name].Blocked

	// This may be the last write that the stage has waited for. A blocked stage is reviewed periodically anyway.
	mayBeComplete := blocked == "" && !awaitsMoreWrites(s)

	return verdict{stagedBy: spec.StagedShrinks, blocked: blocked, immediate: s.reweighed(), review: mayBeComplete}
}

// removesFencedServer matches if the write or its plan takes out a fenced server. That may be a demoted database writer,
// which must get no more traffic even if the service stops.
func removesFencedServer(s *serviceWrite) bool {
	service, _ := s.stored.services()
	planned := change{name: s.stored.name, from: s.stored.from, to: s.whole.to}

	return planned.takesOut(service.Fences)
}

// undoesCreate matches the delete that rolls back a create which another director has rejected.
func undoesCreate(s *serviceWrite) bool { return s.By.Undo }

func stageIfOnlyNewServersRemain(s *serviceWrite) verdict {
	// The edit has failed, so its undo must not end the stage.
	if s.staged {
		return verdict{stagedBy: spec.StagedUndo}
	}

	// Without an old server, this director has already switched to the new ones, and undoing their creates would leave none.
	hasSwitched := s.plan.Compound && !s.keepsOldServer()
	if hasSwitched && s.stored.mayHurt() {
		return verdict{stagedBy: spec.StagedUndo}
	}
	return verdict{}
}

// hasAmbiguousPlan matches if the apply may end while the director waits for the rest of a larger plan. An edit of several writes is
// rejected at its first one, so that no half of it is stored.
func hasAmbiguousPlan(s *serviceWrite) bool {
	rival, found := staging.SmallerRival(s.plan, s.stored.from, s.stored.to, s.By)
	if !found {
		return false
	}

	mayBeStaged := stageIfHarmful(s).stages() || s.whole.strandsVIP()
	return rival.Compound || mayBeStaged
}

// movesToMissingVIP matches a move of the virtual server to an address that the director lacks, and will not get. No later
// write can repair that, so it must not be staged as part of an incomplete plan.
func movesToMissingVIP(s *serviceWrite) bool {
	return s.Kind == spec.KindVirtualServer && s.whole.strandsVIP() && !s.plan.AddsVIP
}

// awaitsMoreWrites matches if the plan has yet to add weight or to update the virtual server. A trial would mistake half of
// a correct edit for a typo.
func awaitsMoreWrites(s *serviceWrite) bool { return s.plan.Awaits(s.stored.to) }

// stageIfHarmful keeps the previous form running if the write is not safe without the rest of its plan.
func stageIfHarmful(s *serviceWrite) verdict {
	if s.staged {
		return s.stageVerdict(spec.StagedIncompletePlan, "")
	}

	mayLoseTraffic := s.stored.mayHurt() && !s.removesSpareServers()
	if mayLoseTraffic || s.hasMisfits() {
		return verdict{stagedBy: spec.StagedIncompletePlan}
	}

	// With initial_state = "up", a dead replacement would get traffic before the trial of the last write rejects it.
	if s.plan.Compound && s.stored.addsUnchecked() {
		return verdict{stagedBy: spec.StagedIncompletePlan}
	}
	return verdict{}
}

// emptiesService matches if the write or its plan takes out every remaining server, which is an explicit request.
func emptiesService(s *serviceWrite) bool {
	if s.expectsUnknown() || len(s.remainingServers()) > 0 {
		return false
	}

	planOnlyTakesOut := len(s.plan.Weights) > 0 && !s.plan.WritesServers()
	return planOnlyTakesOut || s.stored.takesOut(anyServer)
}

// destroysWithoutReplacement matches a delete that is not half of a larger edit, and so is an explicit request.
func destroysWithoutReplacement(s *serviceWrite) bool {
	return s.Deletes && !s.staged && !s.plan.WritesServers()
}
