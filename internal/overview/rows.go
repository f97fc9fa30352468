package overview

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Sign is the severity of a cell. Its text always says the same.
type Sign string

// The signs. A cell without one is neutral.
const (
	SignOK    Sign = "ok"
	SignLeave Sign = "leave"
	SignWarn  Sign = "warn"
	SignBad   Sign = "bad"
)

// Row is a line of a VIP's table, with a cell for each of its directors.
type Row struct {
	Label string `json:"label"`
	Cells []Cell `json:"cells"`
}

// Cell is a fact about one director, in the order of its fields. The times are absolute, so that it does not change by aging.
type Cell struct {
	Sign Sign   `json:"sign,omitempty"`
	Text string `json:"text,omitempty"`
	// Ago is shown as "5m ago", and Until as "for at most 5m".
	Ago    time.Time `json:"ago,omitzero"`
	Until  time.Time `json:"until,omitzero"`
	Detail string    `json:"detail,omitempty"`
}

// Rows returns the table of a VIP. It omits the rows that no director has anything for.
func (v VIP) Rows() (rows []Row) {
	add := func(label string, cellOf func(Director) Cell) {
		row, used := Row{Label: label}, false
		for _, d := range v.Directors {
			cell := cellOf(d)
			switch {
			case d.status == nil:
				cell = Cell{Text: "?"}
			case cell == Cell{}:
				cell.Text = "-"
			default:
				used = true
			}
			row.Cells = append(row.Cells, cell)
		}

		if used {
			rows = append(rows, row)
		}
	}

	for _, check := range v.checks() {
		add(check.Label(), func(d Director) Cell { return d.checkCell(check) })
	}
	add("test client", Director.witnessCell)
	add("planned move", Director.moveCell)
	add("drain", Director.drainCell)
	add("last served", Director.servedCell)
	return rows
}

func (d Director) checkCell(wanted spec.TrackerStatus) Cell {
	i := slices.IndexFunc(d.Checks, func(c spec.TrackerStatus) bool { return compareChecks(c, wanted) == 0 })
	if i < 0 {
		return Cell{}
	}

	check := d.Checks[i]
	cell := Cell{Sign: SignOK, Text: string(check.Result), Detail: check.Reason}
	switch {
	case check.Result == spec.TrackerPending, check.Result == spec.TrackerStandby:
		cell = Cell{Text: cell.Text}
	case check.Result == spec.TrackerInconclusive:
		cell.Sign = SignWarn
	case check.IsAdverse():
		cell.Sign = SignBad
	}

	if check.Inverse {
		cell.Text += " (inverse)"
	}
	return cell
}

func (d Director) witnessCell() Cell {
	switch {
	case d.State != spec.InstanceActive:
		return Cell{}
	case d.Witness.Reason == spec.ReasonVIPRefuses:
		return Cell{Sign: SignWarn, Text: "a VIP refuses", Detail: d.Witness.Detail}
	case d.Witness.Verdict == spec.VerdictYes:
		return Cell{Sign: SignOK, Text: "connects", Detail: d.Witness.Detail}
	case d.Witness.Verdict == spec.VerdictNo:
		return Cell{Sign: SignBad, Text: "fails", Detail: d.Witness.Detail}
	}

	// The cluster's notes give the reason once for all VIPs.
	return Cell{Text: "not checked"}
}

func (d Director) moveCell() Cell {
	cell := Cell{Text: string(d.Move.Phase), Ago: d.Move.Began}
	switch {
	case d.instance.FailedTakeover != "":
		// A warning has the evidence and the fix.
		return Cell{Sign: SignBad, Text: "did not serve"}
	case d.State != spec.InstanceActive, d.moveIsOutdated():
		// Both directors report the same move, and it is evidence only about the successor.
		return Cell{}
	case d.Move.Phase == spec.MoveConfirmed:
		cell.Sign = SignOK
	case d.Move.Phase == spec.MoveConfirming:
		return Cell{Sign: SignLeave, Text: cell.Text}
	case d.Move.Phase == spec.MoveUnconfirmed:
		cell.Detail = d.Move.Detail
	}
	return cell
}

// moveIsOutdated reports whether a holder's last planned move precedes the takeover that began its term. The move may be
// dated by another director's clock, so it belongs to whichever is nearer: that takeover, or the end of the term before.
func (d Director) moveIsOutdated() bool {
	terms := d.instance.Terms
	if len(terms) < 2 {
		return false
	}

	previous, present := terms[len(terms)-2], terms[len(terms)-1]
	return d.Move.Began.Sub(previous.Ended) < present.Began.Sub(d.Move.Began)
}

// drainCell has no sign for a drain that is over, because nothing remains to be done.
func (d Director) drainCell() Cell {
	drain := d.Drain
	reset := spec.Count(drain.Reset, "connection") + " reset"

	switch drain.Phase {
	case spec.VIPDraining:
		return Cell{Sign: SignLeave, Text: "draining", Until: drain.Deadline, Detail: spec.Count(drain.Connections, "connection") + " open"}
	case spec.VIPDrainTimedOut:
		return Cell{Text: "timed out", Ago: drain.Since, Detail: reset}
	case spec.VIPDrainAborted:
		return Cell{Text: "aborted", Ago: drain.Since, Detail: reset + ": " + drain.Reason}
	}
	return Cell{Text: string(drain.Phase), Ago: drain.Since}
}

func (d Director) servedCell() Cell {
	served := d.LastServed
	cell := Cell{Ago: served.Time}

	switch {
	case served.When == Unknown:
		return Cell{Text: "unknown"}
	case served.When == NoRecord:
		return Cell{Text: "no record"}
	case served.When == Now:
		cell.Text = "now"
	case served.Estimated:
		cell.Text = "about"
	}

	if !served.Witnessed {
		cell.Detail = "unverified"
	}
	return cell
}
