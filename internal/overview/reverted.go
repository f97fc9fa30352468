package overview

import (
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RevertedDrift has a line for each director that has undone another program's changes. They are no problems, because the
// director is as configured again.
func RevertedDrift(c spec.Cluster) (lines []string) {
	for _, d := range byName(c.Directors) {
		reverted := d.Status.RevertedDrift
		if len(reverted.Latest) == 0 {
			continue
		}

		line := d.Name + ": " + reverted.Latest[0].String()
		if more := reverted.Total - 1; more > 0 {
			line += fmt.Sprintf(", and %d more", more)
		}
		lines = append(lines, line)
	}
	return lines
}
