package sandbox

import (
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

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

// pipeGrace is how long a program's output may stay open after all of its known processes have exited.
const pipeGrace = 100 * time.Millisecond

// outputPipe collects what a program writes to writer. The output may be read only after finish.
type outputPipe struct {
	output
	reader, writer *os.File
	copied         chan error
}

// newOutputPipe returns a pipe that has to be closed.
func newOutputPipe() (*outputPipe, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}

	p := &outputPipe{reader: reader, writer: writer, copied: make(chan error, 1)}
	go func() {
		_, err := io.Copy(&p.output, reader)
		p.copied <- err
	}()
	return p, nil
}

// finish waits for the rest of the output of a program that has exited. It reports whether another process keeps the pipe open.
func (p *outputPipe) finish() (isStillOpen bool) {
	_ = p.writer.Close()
	_ = p.reader.SetReadDeadline(time.Now().Add(pipeGrace))
	return <-p.copied != nil
}

func (p *outputPipe) close() {
	_ = p.writer.Close()
	_ = p.reader.Close()
}
