package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func twoAgents() Cause {
	return Cause{
		Name:    "two_agents",
		Symptom: "services and addresses come and go: two agents run on this machine, and each undoes what the other does",
		Remedy:  "stop one of them",
		find: func(context.Context, *Director) (spec.Warnings, error) {
			running, err := agentsHere()
			if err != nil || len(running) < 2 {
				return nil, err
			}
			return spec.Warnings{{
				Object: spec.Subject{Name: "this machine"},
				Message: fmt.Sprintf("the processes %s are agents, and each undoes what the others do to the same services and addresses",
					strings.Join(running, " and ")),
				Fix: fmt.Sprintf("systemctl status %s says to which service each belongs: disable all but one", strings.Join(running, " ")),
			}}, nil
		},
	}
}

// agentsHere returns the processes of agents in this network namespace.
func agentsHere() (ids []string, err error) {
	running, err := processesHere("lvs-agent")
	for _, p := range running {
		if len(p.arguments) > 1 && p.arguments[1] == "run" && !slices.Contains(p.arguments, "--dev") {
			ids = append(ids, p.id)
		}
	}
	return ids, err
}
