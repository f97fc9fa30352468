package matrix

import "slices"

// knownFailure is a fault of the product that is understood, and not fixed yet. It must be as narrow as its cause, so that it hides
// no other fault. The list is empty in a release.
type knownFailure struct {
	cause   string
	kinds   []Kind
	appears func(Row) bool
}

var knownFailures = []knownFailure{
	{
		cause:   "the kernel reports new connections to sync in groups of ten, so a crash loses the last group",
		kinds:   []Kind{BreaksNew},
		appears: func(r Row) bool { return r.Has(Lasting) && r.Has(Crash) },
	},
}

// KnownCause returns the cause of a finding that is listed as known, or "".
func KnownCause(r Row, f Finding) string { return causeAmong(knownFailures, r, f) }

func causeAmong(all []knownFailure, r Row, f Finding) string {
	for _, known := range all {
		if f.Side == Defaults && slices.Contains(known.kinds, f.Kind) && known.appears(r) {
			return known.cause
		}
	}
	return ""
}
