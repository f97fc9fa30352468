package main

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// factor is how many times more services the larger size has.
	factor = 10
	// maxGrowth is how many times more CPU time that may take.
	maxGrowth = 12
)

// costs has the CPU time of some operations, in the order of their measurement.
type costs []cost

type cost struct {
	operation string
	cpu       time.Duration
}

func (all costs) of(operation string) (cpu time.Duration, found bool) {
	for _, c := range all {
		if c.operation == operation {
			return c.cpu, true
		}
	}
	return 0, false
}

// growth has the costs of one program in both sizes.
type growth struct {
	program      string
	small, large costs
}

// measureGrowth runs both sizes.
func measureGrowth(program string, services int, measure func(services int) (costs, error)) (g growth, err error) {
	g.program = program
	if g.small, err = measure(services); err == nil {
		g.large, err = measure(factor * services)
	}
	if err != nil {
		return g, fmt.Errorf("%s: %w", program, err)
	}
	return g, nil
}

// reportGrowth adds three lines for each operation of the first program.
func reportGrowth(r *bench.Report, services int, programs []growth) {
	for _, c := range programs[0].small {
		var small, large, ratio []bench.Values
		for _, g := range programs {
			before, measured := g.small.of(c.operation)
			after, _ := g.large.of(c.operation)
			if measured {
				small = append(small, bench.Peer(g.program, before.Seconds()))
				large = append(large, bench.Peer(g.program, after.Seconds()))
				ratio = append(ratio, bench.Peer(g.program, after.Seconds()/before.Seconds()))
			}
		}

		r.Add(fmt.Sprintf("%s: CPU for %d services", c.operation, services), bench.Seconds, bench.Bound{}, small...)
		r.Add(fmt.Sprintf("  CPU for %d services", factor*services), bench.Seconds, bench.Bound{}, large...)
		r.Add("  growth", bench.Number, bench.Bound{Below: maxGrowth}, ratio...)
	}
}
