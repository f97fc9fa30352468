package lineage

import (
	"time"
)

// Override has the facts about a term that do not follow from promotions. They have their own ledger, because released agents
// reject a Record with more fields.
type Override struct {
	// Restarted means that Term.SupersededBy is the result of judgeRestart.
	Restarted bool `json:"restarted,omitzero"`
	// Lifted is when an operator has ended the fence. Only a later promotion supersedes the database again.
	Lifted time.Time `json:"lifted,omitzero"`
}

// OverrideRecord is the stored Override of a check script.
type OverrideRecord struct {
	Script string `json:"script"`
	Override
}

// Lift ends the verdicts on the databases that an instance tracks, without asking a partner. It returns their check scripts.
func (t *Tracker) Lift(instance string) (scripts []string) {
	desired := t.config.Desired()

	t.update(func() {
		for script, d := range t.databases {
			if d.Term.SupersededBy != "" && tracksPrimary(desired, desired.VRRPInstances[instance], script) {
				d.Term.SupersededBy, d.RestartedAt = "", time.Time{}
				d.Override = Override{Lifted: time.Now().Round(0)}
				scripts = append(scripts, script)
			}
		}
	})
	return scripts
}
