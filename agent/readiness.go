package agent

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/readiness"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (a *Agent) readinessSources() readiness.Sources {
	return readiness.Sources{
		Others: a.partners.snapshots, Connections: a.learner.State,
		Self: func(ctx context.Context) *spec.Snapshot { return a.ownSnapshot(a.Status(ctx)) },
	}
}

func (a *Agent) ownSnapshot(status spec.Status) *spec.Snapshot {
	s := spec.NewSnapshot(a.store.Desired(), status)
	s.Partners = a.partners.Told()
	return &s
}

func (a *Agent) newGate() *readiness.Gate {
	return readiness.New(readiness.Config{
		Sources: a.readinessSources(), ExpectHandover: a.learner.ExpectHandover,
		Instances: readiness.Candidates{Waiting: a.engine.Preempting, SetReadiness: a.engine.SetReadiness},
		Addresses: readiness.Candidates{Waiting: a.announcer.Joining, SetReadiness: a.announcer.SetReadiness},
	})
}

// judgeJoining has the gate judge an anycast address, if there are other directors to compare with.
func (a *Agent) judgeJoining() bool {
	a.gate.Trigger()
	return len(a.partners.known()) > 0
}

func (a *Agent) newMonitor() *readiness.Monitor {
	return &readiness.Monitor{
		Sources: a.readinessSources(), Partners: a.partners.known,
		Remembers:       func() bool { return len(a.store.Desired().Missed) > 0 },
		Hold:            func(name string, atMost time.Duration) { _ = a.engine.PreventSplitBrain(name, atMost) }, // an active instance keeps its role
		Unauthenticated: a.engine.Unauthenticated, Wake: a.engine.UnauthenticatedHints(),
		Forget: func(settled []spec.MissedChange) {
			if err := a.forgetMissed(settled); err != nil {
				a.log.Warn("cannot store that another director has caught up", "error", err)
			}
		},
	}
}

// forgetMissed drops changes that other directors no longer lack, unless Terraform has replaced them since.
func (a *Agent) forgetMissed(settled []spec.MissedChange) error {
	_, err := a.store.Update(func(d spec.Desired) ([]spec.Change, error) {
		same := slices.DeleteFunc(slices.Clone(settled), func(m spec.MissedChange) bool { return !spec.Equal(d.Missed[m.ID()], m) })
		return spec.MissedChanges{Forget: same}.Changes(d), nil
	})
	return err
}

func (a *Agent) staleWarnings() (all spec.Warnings) {
	const fix = "run terraform apply; if no resource is left, run lvs-agent catch-up on "
	if remembered := a.monitor.Missed(); remembered != nil {
		if missed := a.ownSnapshot(spec.Status{}).Missed(remembered); missed != nil {
			all = append(all, spec.Warning{
				Code: spec.WarningStale, Fix: fix + "this director",
				Message: "this director has missed changes to " + spec.DescribeMissed(missed) + ", so it takes traffic only if the others fail",
			})
		}
	}
	byDirector := map[string][]spec.MissedChange{}
	for _, m := range a.store.Desired().MissedChanges() {
		byDirector[m.Director] = append(byDirector[m.Director], m)
	}
	for _, name := range slices.Sorted(maps.Keys(byDirector)) {
		all = append(all, spec.Warning{
			Code: spec.WarningPeerStale, Object: spec.Subject{Name: name}, Fix: "when it is back, " + fix + "it",
			Message: fmt.Sprintf("director %s has missed changes to %s", name, spec.DescribeMissed(byDirector[name])),
		})
	}
	return all
}
