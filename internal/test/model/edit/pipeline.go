package edit

import (
	"math/rand/v2"
	"slices"
	"time"
)

// Pipeline is how a saved plan reaches its apply. With the zero value, each command has its own run ID and no plan_id.
type Pipeline string

// The pipelines.
const (
	PlanID    Pipeline = "plan-id"   // each plan has its own plan_id
	Container Pipeline = "container" // all applies have the same run ID, as they can in containers
)

var pipelines = []Pipeline{"", PlanID, Container}

// sparesDirectors lists the faults of saved plans during which every director stays reachable.
var sparesDirectors = []FaultKind{ReaderPlans, AdminPlans, TeamApplies, TeamRequests, DeleteServer, Drain, ServersLate}

// pipelineFits reports whether the step keeps its class in its pipeline.
func (s Step) pipelineFits() bool {
	if s.Pipeline == "" {
		return true
	}

	// A director deletes the notes that an apply leaves at its next request. Only a current provider can do without that.
	interrupted := slices.ContainsFunc(s.Faults, func(f Fault) bool { return !slices.Contains(sparesDirectors, f.Kind) })

	return s.Event == Saved && implies(s.Pipeline == Container, !interrupted)
}

// pipelineDraw gives the saved plans of a sequence their pipeline. It has its own random numbers, so that the pipeline does
// not affect which edits and faults a seed has.
type pipelineDraw struct {
	random   generator
	pipeline Pipeline
}

func newPipelineDraw(seed uint64) pipelineDraw {
	g := generator{random: rand.New(rand.NewPCG(seed, 1))}
	return pipelineDraw{g, pick(g, pipelines)}
}

// adapt returns a step in the pipeline, or unchanged if it does not fit.
func (p pipelineDraw) adapt(step Step, c Config) Step {
	piped := step
	piped.Pipeline = p.pipeline
	if _, fits := piped.From(c); !fits {
		return step
	}

	// Only plan_id tells a saved plan from a later one of the same credential.
	if p.pipeline != PlanID {
		return piped
	}

	kind, _ := typeOf(AdminPlans)
	otherPlan := p.random.fault(kind, c)
	otherPlan.At = p.random.upTo(ApplyAt + time.Second)

	overlapped := piped
	overlapped.Faults = append(slices.Clip(piped.Faults), otherPlan)
	if _, fits := overlapped.From(c); !fits {
		return piped
	}

	return overlapped
}
