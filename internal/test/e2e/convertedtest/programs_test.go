package convertedtest

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// programs are the scripts that the samples refer to. Notify scripts log their arguments per director.
var programs = map[string]string{
	"forwards.sh": "#!/bin/sh\nread -r on </proc/sys/net/ipv4/ip_forward && [ \"$on\" = 1 ]\n",
	"answers.sh":  "#!/bin/bash\n: <\"/dev/tcp/$1/443\"\n",
	"check.pl":    "#!/bin/bash\n[ \"$2\" = 'two words' ] && { : <\"/dev/tcp/$1/1812\" || : <\"/dev/tcp/$1/11812\"; }\n",
	"take.sh":     logCallScript,
	"tell.sh":     logCallScript,
}

// logCallScript ignores SIGTERM, which the notify scripts of keepalived get when it exits.
const logCallScript = "#!/bin/sh\ntrap '' TERM\necho \"${0##*/} $*\" >>\"${0%/*}/$(readlink /proc/self/ns/net)\"\n"

// programPath matches the path of one of them.
var programPath = regexp.MustCompile(`(?:/[\w.-]+)+/(` + strings.ReplaceAll(strings.Join(slices.Sorted(maps.Keys(programs)), "|"), ".", `\.`) + `)\b`)

// writePrograms writes the programs to a new directory for each sample, because a later sample may reuse the namespaces.
func writePrograms(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for name, text := range programs {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// callLogPath returns the file in which programs on this host log their calls.
func callLogPath(t *testing.T, h *lab.Host, scripts string) (file string) {
	t.Helper()
	if err := h.Do(func() error {
		ns, err := os.Readlink("/proc/thread-self/ns/net")
		file = filepath.Join(scripts, ns)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return file
}

// lastCalls returns the last call of each program for each instance. A director may become backup before or after its first
// script results change the priority.
func (d *node) lastCalls(t *testing.T) []string {
	t.Helper()
	text, err := os.ReadFile(d.callLog)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	last := map[string]string{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		last[strings.Join(words[:min(len(words), 3)], " ")] = regexp.MustCompile(`BACKUP \d+$`).ReplaceAllString(strings.TrimSpace(line), "BACKUP")
	}
	// The agent also notifies when a new server first passes, as the migration guide documents.
	maps.DeleteFunc(last, func(_, call string) bool { return call == "tell.sh server web up" })
	return slices.Sorted(maps.Values(last))
}

// process is one that scripts look for. Both sides see it.
type process struct {
	name, file string
	running    *exec.Cmd
}

// startProcesses starts what the sample looks for.
func startProcesses(t *testing.T, s *sample) (all []*process) {
	t.Helper()
	if _, err := exec.LookPath("killall"); err != nil {
		t.Fatalf("install Debian's psmisc: %v", err)
	}
	sleep, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range s.find(`killall -0 (\w+)`) {
		p := &process{name: name, file: filepath.Join(t.TempDir(), name)}
		text, err := os.ReadFile(sleep)
		if err == nil {
			err = os.WriteFile(p.file, text, 0o755)
		}
		if err != nil {
			t.Fatal(err)
		}
		p.start(t)
		t.Cleanup(p.stop)
		all = append(all, p)
	}
	return all
}

func (p *process) start(t *testing.T) {
	t.Helper()
	p.running = exec.Command(p.file, "infinity")
	if err := p.running.Start(); err != nil {
		t.Fatal(err)
	}
}

func (p *process) stop() {
	if p.running.ProcessState == nil {
		_ = p.running.Process.Kill()
		_ = p.running.Wait()
	}
}
