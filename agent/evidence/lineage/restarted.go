package lineage

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A replica restarts writable if its role was never saved in its configuration, and Redis may then be empty too. It would get the
// VIP at the primary's next restart. But operators also promote a replica that way, after stopping or demoting the primary.

// judgeRestart supersedes such a database if a partner has a live primary.
func (d *Database) judgeRestart(partners spec.Partners, reports map[string]report) {
	if d.RestartedAt.IsZero() {
		return
	}

	// Until then, a partner's last run may precede the stop of its database.
	certainFrom := d.RestartedAt.Add(2 * d.Interval.Std())

	primary, withoutPrimary, hasReplica := "", 0, false
	for _, name := range slices.Sorted(maps.Keys(reports)) {
		r := reports[name]
		theirs, competes := r.scripts[d.Script]

		// A replica of its own shows that the promotion was intended, so a former primary that reappears proves nothing.
		follows := theirs.Standby && theirs.Lineage.Last.Connected && theirs.Lineage.Last.Stream == d.Last.Stream
		if streamNamesPrimary := d.Last.Timeline == 0; follows && streamNamesPrimary {
			hasReplica = true
		}

		switch {
		case r.requested.Before(d.RestartedAt):
		case theirs.Check.Passed && theirs.SupersededBy == "":
			primary = name
		case !competes, theirs.Known() && !theirs.Passing, theirs.SupersededBy != "":
			withoutPrimary++
			if d.Override.Restarted && d.Term.SupersededBy == name {
				d.Term.SupersededBy, d.Override.Restarted = "", false
			}
		}
	}

	if primary != "" {
		d.Term.SupersededBy, d.Override.Restarted = primary, true
	}
	isConfirmed := primary != "" && !reports[primary].requested.Before(certainFrom)
	if isConfirmed || hasReplica || withoutPrimary == len(partners) {
		d.RestartedAt = time.Time{}
	}
}
