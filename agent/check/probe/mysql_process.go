package probe

import (
	"context"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// process identifies the server by its start time, which tells a restart from a promotion. It returns the zero value for a server
// that does not report its uptime.
func (query mySQLTableQuery) process(ctx context.Context, replica bool) spec.Replication {
	const clock, attempts = "SELECT UNIX_TIMESTAMP() AS Value", 3

	before, _ := query.number(ctx, clock)
	for range attempts {
		uptime, hasUptime := query.number(ctx, "SHOW GLOBAL STATUS LIKE 'Uptime'")
		after, hasClock := query.number(ctx, clock)
		if !hasUptime || !hasClock {
			break
		}

		// Both are whole seconds, so the difference is exact only if the clock has not ticked.
		if before == after {
			return spec.Replication{Process: strconv.FormatInt(after-uptime, 10), Replica: replica}
		}
		before = after
	}
	return spec.Replication{}
}

func (query mySQLTableQuery) number(ctx context.Context, text string) (_ int64, found bool) {
	result, err := query(ctx, text)
	if err != nil || len(result.rows) != 1 {
		return 0, false
	}

	n, err := strconv.ParseInt(result.value(result.rows[0], "Value"), 10, 64)
	return n, err == nil
}
