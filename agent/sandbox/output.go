package sandbox

import (
	"regexp"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxOutput is the number of bytes to keep of a program's output. The end usually contains the reason of a failure.
const maxOutput = 4 << 10

// output keeps the last bytes written to it.
type output struct{ kept []byte }

// Write implements io.Writer. It never fails, so that verbose output does not stop a program.
func (o *output) Write(p []byte) (int, error) {
	o.kept = append(o.kept, p[max(0, len(p)-maxOutput):]...)
	o.kept = slices.Delete(o.kept, 0, max(0, len(o.kept)-maxOutput))
	return len(p), nil
}

// stackTrace matches the lines of Java and Node after the one with the error.
var stackTrace = regexp.MustCompile(`^\s+(at |\.\.\. \d+ more)|^Node\.js v\d`)

// line returns the last meaningful line.
func (o *output) line() string {
	last := ""
	for line := range strings.Lines(string(o.kept)) {
		clean := spec.OneLine(line)
		if clean == "" {
			continue
		}

		// A stack trace must not replace the error that precedes it.
		if last == "" || !stackTrace.MatchString(line) {
			last = clean
		}
	}
	return last
}
