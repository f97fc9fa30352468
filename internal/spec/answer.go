package spec

// Verdict is yes, no, or not known.
type Verdict string

// The verdicts of an Answer.
const (
	VerdictYes     Verdict = "yes"
	VerdictNo      Verdict = "no"
	VerdictUnknown Verdict = "unknown"
)

// Reason is the code that explains a verdict. internal/serving has those that judge a cluster.
type Reason string

// ReasonOK is the reason of a yes that needs no qualification.
const ReasonOK = "ok"

// Answer is a verdict with its reason.
type Answer struct {
	Verdict Verdict `json:"verdict" enum:"yes,no,unknown"`
	Reason  Reason  `json:"reason" doc:"stable code, such as ok, no_weight or no_holder; later versions add codes"`
	// Detail explains the reason to an operator, and quotes a failing check. It is empty for ReasonOK.
	Detail string `json:"detail,omitempty"`

	Refused  bool `json:"refused,omitzero" doc:"in a path that fails: the probes are refused, as opposed to unanswered"`
	Filtered bool `json:"filtered,omitzero" doc:"in a path that fails: the holder's firewall blocks the witness"`

	// Director is the member of a cluster that Detail describes, if there is one. It is not sent, so a report names it in Detail.
	Director string `json:"-"`
	// Instance is the VRRP instance whose takeover was undone, in the answer about a standby.
	Instance string `json:"-"`
}

// String returns the detail, prefixed with the director.
func (a Answer) String() string {
	switch {
	case a.Detail == "":
		return string(a.Reason)
	case a.Director == "":
		return a.Detail
	}
	return "director " + a.Director + ": " + a.Detail
}

// On returns the answer as one about a director.
func (a Answer) On(director string) Answer {
	a.Director = director
	return a
}

// And returns the worse of two answers, or the receiver if they are equally good.
func (a Answer) And(b Answer) Answer {
	if b.IsWorseThan(a) {
		return b
	}
	return a
}

// IsWorseThan ranks no below unknown, and that below yes. A qualified yes is worse than a plain one, so its detail is reported.
func (a Answer) IsWorseThan(b Answer) bool { return a.severity() > b.severity() }

func (a Answer) severity() int {
	switch {
	case a.Verdict == VerdictNo:
		return 3
	case a.Verdict == VerdictUnknown:
		return 2
	case a.Reason != ReasonOK:
		return 1
	}
	return 0
}
