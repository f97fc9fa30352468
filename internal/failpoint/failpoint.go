// Package failpoint names the points at which a test kills the program: between the steps of a write to a director. It
// does nothing unless the program was built with the tag failpoints.
package failpoint

// Point is the name of a failpoint.
type Point string

// The points, in the order of the steps of a write. Each comes after its step.
const (
	// Validated is reached when the request is valid, before anything has changed.
	Validated Point = "validated"
	// Written is reached when the change is in an uncommitted transaction.
	Written Point = "written"
	// Persisted is reached when the change is on disk, before any component has received it.
	Persisted Point = "persisted"
	// Applied is reached when the kernel has the change, before it is read back.
	Applied Point = "applied"
	// ReadBack is reached after the kernel was read back, before the response is sent.
	ReadBack Point = "read_back"
)

// Points lists every Point.
func Points() []Point { return []Point{Validated, Written, Persisted, Applied, ReadBack} }

// Variable is the environment variable with the path of a file that names the active failpoint. The file can be created,
// changed and removed while the program runs.
const Variable = "LVS_FAILPOINT"
