package wiretest

import (
	"bufio"
	"context"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// director is a process on a host.
type director struct {
	t    *testing.T
	host *lab.Host
	log  lab.LogBuffer

	cmd *exec.Cmd
	in  io.Writer
	out *bufio.Reader
}

// startDirector starts a director and sends it the given requests.
func startDirector(t *testing.T, host *lab.Host, wanted ...string) *director {
	t.Helper()
	d := &director{t: t, host: host}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of %s:\n%s", host.Name(), d.log.String())
		}
	})
	d.start(wanted...)
	return d
}

func (d *director) start(wanted ...string) {
	d.t.Helper()
	self, err := os.Executable()
	if err != nil {
		d.t.Fatal(err)
	}
	d.cmd = d.host.Command(context.WithoutCancel(d.t.Context()), self) // until the network is removed
	d.cmd.Env = append(os.Environ(), directorVariable+"=1")
	d.cmd.Stderr = &d.log
	in, err := d.cmd.StdinPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	if err := d.cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
	d.in, d.out = in, bufio.NewReader(out)
	for _, line := range wanted {
		d.call(line)
	}
}

// call sends a request.
func (d *director) call(line string) (a response) {
	d.t.Helper()
	_, err := io.WriteString(d.in, strings.ReplaceAll(line, "\n", " ")+"\n")
	if err != nil {
		d.t.Fatalf("%s: %v", d.host.Name(), err)
	}
	reply, err := d.out.ReadString('\n')
	if err == nil {
		err = spec.DecodeAnswer(strings.NewReader(reply), &a)
	}
	if err != nil {
		d.t.Fatalf("%s: %v", d.host.Name(), err)
	}
	return a
}

// end sends a signal, and waits until the process has exited.
func (d *director) end(by syscall.Signal) {
	d.t.Helper()
	if err := d.cmd.Process.Signal(by); err != nil {
		d.t.Fatal(err)
	}
	_ = d.cmd.Wait() // reports that it was killed
}

// eventually waits for a condition, or fails the test with the last observed state.
func eventually(t *testing.T, what string, is func() (bool, string)) {
	t.Helper()
	for deadline := time.Now().Add(lab.Patience); ; time.Sleep(50 * time.Millisecond) {
		so, instead := is()
		if so {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain until %s:\n%s", what, instead)
		}
	}
}
