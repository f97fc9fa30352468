package spec

import "time"

// Rule names a row of the table that decides where a VIP belongs, which is in internal/serving/rules.
type Rule string

// The rules, in the order of the table.
const (
	RuleUnreadable     Rule = "unreadable"
	RuleOwner          Rule = "owner"
	RuleShuttingDown   Rule = "shutting_down"
	RuleHeld           Rule = "held"
	RuleRisksWrites    Rule = "risks_writes"
	RuleCutOff         Rule = "cut_off"
	RuleApply          Rule = "apply"
	RuleOutage         Rule = "outage"
	RuleHoldDown       Rule = "hold_down"
	RuleOverload       Rule = "overload"
	RuleUnserved       Rule = "unserved"
	RuleUndo           Rule = "undo"
	RuleFailedOver     Rule = "failed_over"
	RuleWorse          Rule = "worse"
	RuleTracker        Rule = "tracker"
	RuleUnproven       Rule = "unproven"
	RuleFailedTakeover Rule = "failed_takeover"
	RuleDamped         Rule = "damped"
	RuleUnsynced       Rule = "unsynced"
	RuleBehind         Rule = "behind"
	RuleStarting       Rule = "starting"
	RuleRequested      Rule = "requested"
	RuleOutdated       Rule = "outdated"
	RulePriority       Rule = "priority"
)

// Ruling is why the VIPs of an instance do not move to another director. The zero value means that there is nothing to explain.
type Ruling struct {
	Rule      Rule      `json:"rule" doc:"a rule in the guide The Guarantee"`
	Candidate string    `json:"candidate,omitempty" doc:"the director that does not get the VIPs, by its own name"`
	Detail    string    `json:"detail" doc:"the evidence, in which it refers to the candidate"`
	Until     time.Time `json:"until,omitzero" doc:"when the rule expires; omitted if it lasts as long as its cause"`
	Fix       string    `json:"fix,omitempty" doc:"what ends it"`

	Failover    Step `json:"failover,omitzero" doc:"set if the fix is a failover"`
	Unreachable bool `json:"unreachable,omitzero" doc:"nothing is known about the candidate"`
}

// UnreachableCandidate is the Detail of RuleUnreadable if nothing is known about the candidate.
const UnreachableCandidate = "it cannot be reached: it may be down, or cut off and active too"

// Explanation is a Ruling in the context of the cluster.
type Explanation struct {
	Holder string `json:"holder,omitempty" doc:"the director that keeps the VIPs, or its address if it cannot be read"`
	Ruling
}

// BackupWait is what the Reason of a backup keeps it from.
type BackupWait string

// The kinds of wait.
const (
	WaitsToTakeOver BackupWait = "takeover"
	WaitsToPreempt  BackupWait = "preemption"
)
