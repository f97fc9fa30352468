package confirm

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Confirm returns nil if the applied write does no harm that can be seen. Otherwise it calls restore with the decision that
// reverses it, and returns a *spec.Regression. It continues if the client disconnects.
func (w *Write) Confirm(ctx context.Context, restore func(context.Context, func(spec.Desired) []spec.Change) error) error {
	if w.record == nil || !w.needsConfirmation() {
		return nil
	}

	ctx = context.WithoutCancel(ctx)
	evidence := w.stoppedGroup(ctx)
	if evidence == "" {
		evidence = w.harm(ctx)
	}
	if evidence == "" {
		return nil
	}

	if err := restore(ctx, w.record.inverse); err != nil {
		return fmt.Errorf("the change stops traffic (%s), and could not be rolled back: %s", evidence, err.Error())
	}
	w.noteRollback(evidence)
	w.publishRollback(evidence)

	regression := &spec.Regression{RolledBack: true, Reason: "the change was rolled back: " + evidence}
	if w.harm(ctx) != "" {
		regression.Reason += ". The failure continues, so it may have another cause: check lvs-agent status --cluster"
	}
	return regression
}

// harm returns the evidence against the present state, or "".
func (w *Write) harm(ctx context.Context) string {
	if !w.effect.changesPath() {
		return ""
	}

	d := w.writes.director
	if w.effect.instance != "" {
		d.Settle()
	}

	// The change may have restarted the instance, whose VIPs return only after its election.
	witnessed := len(w.baseline) > 0
	if witnessed && w.role == spec.InstanceActive {
		d.AwaitElection(ctx, w.effect.instance)
		d.Settle()
	}

	// A server that joins working ones may pass its check and still ignore forwarded packets.
	hasTraffic := witnessed || w.unverified != ""
	if hasTraffic {
		if evidence := d.TryServers(ctx, w.effect.added); evidence != "" {
			return evidence
		}
	}

	if evidence := w.hops.cutOff(ctx, d); evidence != "" {
		return evidence
	}
	if evidence := d.Lost(ctx, w.baseline); evidence != "" {
		return evidence
	}

	tookPart := w.role == spec.InstanceActive || w.role == spec.InstanceBackup
	if is := d.Instance(w.effect.instance); tookPart && hasOwnFault(is) {
		return "the VRRP instance went into fault: " + is.Reason
	}
	return ""
}

// hasOwnFault reports whether a VRRP instance is in a fault that none of its trackers explains. A tracker's fault
// is for the trial to judge, and may be intended.
func hasOwnFault(is spec.VRRPInstanceState) bool {
	return is.State == spec.InstanceFault && is.LocalService.Verdict == ""
}

func (w *Write) publishRollback(evidence string) {
	event := spec.Event{Type: spec.EventRolledBack, Kind: w.object.Kind, Name: w.object.Name, Reason: evidence}
	if event.Kind == spec.KindRealServer {
		event.Name, event.Server, _ = strings.Cut(event.Name, "/")
	}

	w.writes.director.Publish(event)
}

// noteRollback forgets the record of the write, and stops the related writes of its apply.
func (w *Write) noteRollback(evidence string) {
	all := w.writes
	all.mu.Lock()
	defer all.mu.Unlock()

	delete(all.records, w.object)
	if w.run == "" {
		return
	}

	scope := w.scope()
	all.failed[scope] = evidence
	time.AfterFunc(retention, func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		delete(all.failed, scope)
	})
}
