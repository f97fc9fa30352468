package doctor

import (
	"context"
	"errors"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestAgentThatMissesOneQueryHidesNoProblem(t *testing.T) {
	t.Parallel()
	cause := func(name string, whileDown bool) Cause {
		return Cause{Name: name, find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			if (d.Down != nil) != whileDown {
				return nil, nil
			}
			return spec.Warnings{{Message: name}}, nil
		}}
	}
	for name, missed := range map[string]int{"first": 1, "second": 2} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			queries := 0
			look := func(context.Context) *Director {
				d := &Director{Run: func(context.Context, string, ...string) ([]byte, error) { return nil, errors.ErrUnsupported }}
				if queries++; queries == missed {
					d.Down = context.DeadlineExceeded
				}
				return d
			}
			report := examineTwice(t.Context(), look(t.Context()), look, []Cause{cause("down", true), cause("outage", false)})
			if len(report.Findings) != 1 || report.Findings[0].Name != "outage" {
				t.Errorf("the findings are %v, want the outage", report.Findings)
			}
		})
	}
}
