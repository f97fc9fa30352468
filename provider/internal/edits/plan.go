// Package edits finds the edits of a virtual server that span several resources of one plan, and announces them to the
// directors. A director can then stage the first half instead of rejecting it: docs/decisions/applying-changes.md.
package edits

import (
	"context"
	"errors"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// Plan collects the edits of one Terraform plan.
type Plan struct {
	State *plan.State

	mu        sync.Mutex
	directors map[*cluster.Director]*Director
}

// Director has the edits that the plan makes on one director.
type Director struct {
	name  string
	state *plan.State

	// mu guards the remaining fields and the services. It is held while notes are sent.
	mu       longlock.Mutex
	snapshot *spec.Snapshot
	// services are those that exist before the plan, by their present name.
	services map[string]*service
	// touched are the services that may have something new to announce.
	touched   map[string]*service
	addedVIPs map[addedVIP]bool
}

// Change is what a plan does to one object on one director.
type Change[Spec any] struct {
	// Key is the object's present key on the director, and PlannedKey that of its resource after the plan, or "".
	Key, PlannedKey string
	// Spec is the planned spec, or nil if the object is deleted. With Unknown it lacks values.
	Spec    *Spec
	Unknown bool
	// Owner is the ID of the resource if the change is an update, and otherwise "".
	Owner string
}

// OptionalNoteError is the failure to announce a simple edit. The plan can be applied without that note.
type OptionalNoteError struct{ error }

func (e OptionalNoteError) Unwrap() error { return e.error }

// Recorder records the change of one kind of object.
type Recorder[Spec any] func(*Director, Change[Spec])

// Record records a change, and sends the notes that have become necessary.
func (record Recorder[Spec]) Record(ctx context.Context, p *Plan, c *cluster.Cluster, d *cluster.Director, change Change[Spec]) error {
	snapshot, err := d.Snapshot(ctx)
	if err != nil {
		// Another step reports an unreachable director, or it may be skipped.
		return nil
	}

	edits := p.of(d, snapshot)
	edits.mu.Lock()
	defer edits.mu.Unlock()
	record(edits, change)

	var optional error
	for name, s := range edits.touched {
		delete(edits.touched, name)

		send := func(edit spec.PlannedEdit, tentativeFor string) error {
			intent := spec.PlanIntent{Plan: c.PlanID(), Run: c.Origin.Run, Workspace: c.Origin.Workspace, Edit: &edit, Creates: s.result}
			intent.To = tentativeFor
			_, err := d.Client.AddPlanNote(ctx, spec.PlanNoteRequest{Kind: spec.KindVirtualServer, Key: name, PlanIntent: intent})
			return err
		}

		err := s.announce(edits.addedVIPs, spec.IsNamedRun(c.Origin.Run), send)
		if _, ok := errors.AsType[OptionalNoteError](err); ok {
			optional = err
		} else if err != nil {
			return err
		}
	}
	return optional
}

func (p *Plan) of(d *cluster.Director, s *spec.Snapshot) *Director {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.directors == nil {
		p.directors = map[*cluster.Director]*Director{}
	}
	if p.directors[d] == nil {
		p.directors[d] = &Director{
			name:      d.Name,
			state:     p.State,
			snapshot:  s,
			services:  map[string]*service{},
			touched:   map[string]*service{},
			addedVIPs: map[addedVIP]bool{},
		}
	}
	return p.directors[d]
}

// edit returns the record of a virtual server that one more resource changes, or nil if it has nothing to lose.
func (d *Director) edit(name string) *service {
	if former := d.state.PresentName(d.name, plan.Service(name)); former.Key != "" && !former.Succeeds {
		name = former.Key
	}

	present := d.snapshot.VirtualServers[name]
	if len(present.RealServers) == 0 && present.Status.StagedUntil.IsZero() {
		return nil
	}

	if d.services[name] == nil {
		d.services[name] = newService(present)
	}
	s := d.services[name]
	s.resources++
	d.touched[name] = s
	return s
}
