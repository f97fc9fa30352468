package spec

import "strings"

// StageRule is the rule by which a director stages a write. docs/decisions/applying-changes.md has their order.
type StageRule string

// The rules that stage a write, or keep it within an existing stage.
const (
	StagedUntimelyRetry  StageRule = "untimely_retry"
	StagedShrinks        StageRule = "stage_shrinks"
	StagedUndo           StageRule = "undo"
	StagedIncompletePlan StageRule = "incomplete_plan"
	StagedMisfit         StageRule = "misfit"
	StagedDirectRouting  StageRule = "direct_routing"
	StagedVIPNotAccepted StageRule = "vip_not_accepted"
	StagedFailedTrial    StageRule = "failed_trial"
	StagedTokenLimit     StageRule = "token_limit"
	StagedVIPRemoved     StageRule = "vip_removed"
)

// Reason explains a rule to an operator. It returns "" for the rule of a newer agent.
func (r StageRule) Reason() string {
	return map[StageRule]string{
		StagedUntimelyRetry:  "the write repeats a staged change during an outage, or before its plan has written the real servers",
		StagedShrinks:        "the write takes real servers out, and the rest of the change stays staged",
		StagedUndo:           "the write undoes a create that another director has rejected",
		StagedIncompletePlan: "the plan has yet to add weight or to update the virtual server",
		StagedMisfit:         "the plan has yet to add the VIP, or to remove the real servers that no longer fit",
		StagedDirectRouting:  "the plan has yet to remove the real servers whose connections prevent a switch to dr",
		StagedVIPNotAccepted: "the real servers do not accept the new VIP yet",
		StagedFailedTrial:    "the new configuration cannot serve yet",
		StagedTokenLimit:     "the token does not cover the rest of the staged change",
		StagedVIPRemoved:     "the write removes the VIP before the plan has moved or destroyed the virtual server",
	}[r]
}

// StagedWrite reports that a write has left the previous configuration of a virtual server in service.
type StagedWrite struct {
	VirtualServer string
	Rule          StageRule
}

// StagedWrites is the value of the response header Staged-By.
type StagedWrites []StagedWrite

// String returns the header, such as "web=incomplete_plan,dns=vip_removed". Names contain neither separator.
func (all StagedWrites) String() string {
	var pairs []string
	for _, w := range all {
		pairs = append(pairs, w.VirtualServer+"="+string(w.Rule))
	}
	return strings.Join(pairs, ",")
}

// ParseStagedWrites is the inverse of StagedWrites.String.
func ParseStagedWrites(header string) (all StagedWrites) {
	for pair := range strings.SplitSeq(header, ",") {
		if name, rule, found := strings.Cut(pair, "="); found {
			all = append(all, StagedWrite{VirtualServer: name, Rule: StageRule(rule)})
		}
	}
	return all
}
