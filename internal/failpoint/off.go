//go:build !failpoints

package failpoint

// Reach marks a failpoint. It does nothing in this build.
func Reach(Point) {}
