package trial

import (
	"errors"
	"fmt"
	"iter"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tally sums up the results of a trial.
type tally struct {
	passing, failing []netip.AddrPort
	// rejected are the failing servers that the trial has probed. The others were already unhealthy.
	rejected []netip.AddrPort

	// weight is the weight of the passing servers, and backups is set if they include a backup server.
	weight  int
	backups bool
	// withoutVIP is the weight of the servers that fail only on the VIP.
	withoutVIP int

	// inconclusive is set if any failure does not show whether its server works.
	inconclusive bool
	// sample is the failing server that sorts first, and failure is its error.
	sample  netip.AddrPort
	failure error
}

// goal specifies when a trial has seen enough.
type goal struct {
	weight int
	// wholeRound finishes a round of probes once one has begun, so that the first new server does not get all traffic.
	wholeRound bool
}

// count reads results until they reach a goal.
func count(results iter.Seq2[netip.AddrPort, spec.TrialResult], servers map[netip.AddrPort]spec.RealServer, until goal) (t tally) {
	for address, result := range results {
		if result.Err != nil {
			t.addFailing(address, servers[address], result)
			continue
		}
		t.addPassing(address, servers[address], result)

		finishesRound := until.wholeRound && result.Probed
		if t.weight >= until.weight && !finishesRound {
			break
		}
	}
	return t
}

func (t *tally) addPassing(address netip.AddrPort, server spec.RealServer, result spec.TrialResult) {
	weight := server.Weight
	if result.Weight != nil {
		weight = *result.Weight
	}

	t.passing = append(t.passing, address)
	t.weight += weight
	t.backups = t.backups || server.Backup
}

func (t *tally) addFailing(address netip.AddrPort, server spec.RealServer, result spec.TrialResult) {
	t.failing = append(t.failing, address)
	t.inconclusive = t.inconclusive || result.Inconclusive

	if result.Probed {
		t.rejected = append(t.rejected, address)
	}
	if _, ok := errors.AsType[spec.VIPError](result.Err); ok {
		t.withoutVIP += server.Weight
	}
	if t.failure == nil || address.Compare(t.sample) < 0 {
		t.sample = address
		t.failure = result.Err
	}
}

// explain describes why the needed weight was not reached.
func (t *tally) explain(needed int) string {
	counted := "primary"
	if t.backups {
		counted = "primary and backup"
	}
	shortage := fmt.Sprintf("the healthy %s servers would have weight %d, and the quorum needs %d", counted, t.weight, needed)

	failures := fmt.Sprintf("%d real servers fail the health check, such as %s: %v", len(t.failing), t.sample, t.failure)
	if len(t.failing) == 1 {
		failures = fmt.Sprintf("real server %s fails the health check: %v", t.sample, t.failure)
	}

	switch {
	case len(t.failing) == 0:
		return shortage
	case t.weight == 0:
		return failures
	}
	return shortage + "; " + failures
}
