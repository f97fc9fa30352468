package spec

import "time"

const (
	minSlowStart = Duration(time.Second)
	maxSlowStart = Duration(time.Hour)
)

// validateSlowStart reports a duration that is out of range. The pointer of its errors is "".
func validateSlowStart(d Duration) FieldErrors {
	var errs FieldErrors
	inRange := minSlowStart <= d && d <= maxSlowStart
	if d != 0 && !inRange {
		errs.add("", "%s is out of range: use 0s (full weight immediately), or %s to %s", d, minSlowStart, maxSlowStart)
	}
	return errs
}
