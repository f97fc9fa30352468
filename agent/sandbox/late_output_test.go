package sandbox

import (
	"fmt"
	"os"
	"testing"
)

// A process that the supervisor cannot kill may keep the output open.
func TestLateOutputDoesNotFailASuccessfulProgram(t *testing.T) {
	dir := scriptDir(t)
	s := newSandbox(t, dir, "nobody")
	note := noteIn(t, dir)
	script := write(t, dir, "script", `echo $$ >"$1"; while [ -s "$1" ]; do sleep 0.01; done`)

	result := make(chan string, 1)
	go func() { result <- runScript(t, s, waitTimeout, script, note) }()
	await(t, "the script has started", func() bool {
		pid, _ := os.ReadFile(note)
		return len(pid) > 0
	})

	out, err := os.OpenFile(fmt.Sprintf("/proc/%d/fd/1", readPID(t, note)), os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = out.Close() }()
	if err := os.Truncate(note, 0); err != nil {
		t.Fatal(err)
	}

	if got := <-result; got != "passed" {
		t.Error(got)
	}
}
