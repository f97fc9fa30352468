package migration

import (
	"slices"
	"testing"

	"github.com/prometheus/procfs"
)

func TestOnlyDaemonsAreSpared(t *testing.T) {
	t.Parallel()
	var got []string
	for _, p := range daemonsAmong(map[int]procfs.ProcStat{
		9: {Comm: "keepalived", PPID: 1}, 10: {Comm: "keepalived", PPID: 9}, 11: {Comm: "check.sh", PPID: 10}, 12: {Comm: "sleep", PPID: 11},
		20: {Comm: "nginx", PPID: 9}, 21: {Comm: "worker", PPID: 20}, 30: {Comm: "haproxy", PPID: 1},
	}) {
		got = append(got, p.Comm)
	}

	if slices.Sort(got); !slices.Equal(got, []string{"haproxy", "nginx", "worker"}) {
		t.Errorf("got %q", got)
	}
}

func TestRunningScriptIsNotAdopted(t *testing.T) {
	t.Parallel()
	processes := map[int]procfs.ProcStat{
		1: {PID: 1, Comm: "systemd"}, 9: {Comm: "keepalived", PPID: 1}, 10: {Comm: "keepalived", PPID: 9},
		11: {Comm: "check", PPID: 10}, 20: {Comm: "nginx", PPID: 9}, 21: {Comm: "worker", PPID: 20}, 30: {Comm: "haproxy", PPID: 1},
	}
	for pid, want := range map[int]bool{11: false, 20: true, 21: false, 30: true} {
		if got := isAdopted(processes, pid); got != want {
			t.Errorf("%s: got %t", processes[pid].Comm, got)
		}
	}
}
