package overview

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Share is a real server's part of the new connections of its service. The zero value means that it is not known.
type Share struct {
	Basis ShareBasis
	// Fraction is between 0 and 1.
	Fraction float64
}

// ShareBasis is how a share is known. All servers of a service have the same one.
type ShareBasis string

const (
	// Measured is the kernel's rate over about the last ten seconds. It includes the few test connections of other directors.
	Measured ShareBasis = "measured"
	// Expected is what the scheduler aims for with the present weights. Persistence, hashing and long connections change the result.
	Expected ShareBasis = "expected"
)

// String returns a phrase such as "25% measured", or "". It rounds no share to all or nothing.
func (s Share) String() string {
	percent := fmt.Sprintf("%.0f%%", 100*s.Fraction)
	switch {
	case s.Basis == "":
		return ""
	case s.Fraction > 0 && s.Fraction < 0.01:
		percent = "<1%"
	case s.Fraction < 1 && s.Fraction > 0.99:
		percent = ">99%"
	}
	return percent + " " + string(s.Basis)
}

// The kernel rounds each server's rate to whole connections per second. From these rates on, that is about one percentage point
// of a share, and a tenth of an average server's.
const (
	minMeasuredRate      = 50
	minMeasuredPerServer = 5
)

// setShares takes the rate of new connections of each server.
func setShares(servers []RealServer, rates []uint64, scheduler string) {
	var total, inService uint64
	for i, s := range servers {
		total += rates[i]
		if s.Traffic.Gets == spec.VerdictYes {
			inService++
		}
	}

	// The rates decay slowly, and would show shares for a service that has just lost its last server.
	if inService == 0 {
		return
	}

	basis, parts := Measured, rates
	if total < max(minMeasuredRate, minMeasuredPerServer*inService) {
		// The other servers do not get the refused clients.
		if slices.ContainsFunc(servers, func(s RealServer) bool { return s.Traffic.refuses }) {
			return
		}

		basis, parts, total = Expected, make([]uint64, len(servers)), 0
		for i, s := range servers {
			switch {
			case s.Traffic.Gets != spec.VerdictYes:
			case inService == 1:
				parts[i] = 1
			default:
				parts[i] = expectedPart(scheduler, s.Weight)
			}
			total += parts[i]
		}
	}

	for i := range servers {
		if total > 0 {
			servers[i].Share = Share{basis, float64(parts[i]) / float64(total)}
		}
	}
}

// expectedPart is 0 for a scheduler that does not spread few connections, such as fo and sed.
func expectedPart(scheduler string, weight int) uint64 {
	switch scheduler {
	case "wrr", "wlc", "sh", "mh", "twos":
		return uint64(weight)
	case "rr", "lc":
		return 1
	}
	return 0
}
