package migration

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	systemd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/prometheus/procfs"
)

// spareAttempts covers the processes that start or exit during a move.
const spareAttempts = 3

// SpareDaemons moves the daemons that keepalived's scripts have started into a scope of their own, because a stop of
// keepalived.service kills its whole cgroup. It returns their names.
func SpareDaemons(ctx context.Context) ([]string, error) {
	names := map[string]bool{}
	var moveErr error

	for range spareAttempts {
		processes, err := processesOfService()
		if err != nil {
			return nil, fmt.Errorf("list the processes of keepalived.service: %w", err)
		}

		var pids []uint32
		for _, p := range daemonsAmong(processes) {
			pids = append(pids, uint32(p.PID))
			names[p.Comm] = true
		}
		if moveErr = nil; len(pids) == 0 {
			break
		}
		moveErr = startScope(ctx, pids)
	}

	all := slices.Sorted(maps.Keys(names))
	if moveErr != nil {
		return nil, fmt.Errorf("move %q out of keepalived.service, whose stop would kill them: %w: restart them as systemd services", all, moveErr)
	}
	return all, nil
}

// Daemons returns the command lines of the processes that init or keepalived has adopted. It omits those that it cannot read.
func Daemons() (commands [][]string) {
	all, _ := procfs.AllProcs()
	processes := map[int]procfs.ProcStat{}
	for _, p := range all {
		processes[p.PID], _ = p.Stat()
	}

	for _, p := range all {
		if !isAdopted(processes, p.PID) {
			continue
		}
		if command, _ := p.CmdLine(); len(command) > 0 {
			commands = append(commands, command)
		}
	}
	return commands
}

// isAdopted is false for a running script, whose parent is keepalived's VRRP or checker process instead of the main one.
func isAdopted(processes map[int]procfs.ProcStat, pid int) bool {
	parent := processes[processes[pid].PPID]
	isMainKeepalived := parent.Comm == "keepalived" && processes[parent.PPID].Comm != "keepalived"
	return parent.PID == 1 || isMainKeepalived
}

// processesOfService returns the processes in the cgroup of keepalived.service, by PID.
func processesOfService() (map[int]procfs.ProcStat, error) {
	all, err := procfs.AllProcs()
	if err != nil {
		return nil, err
	}

	root, err := systemdCgroup()
	if err != nil {
		return nil, err
	}

	isService := func(g procfs.Cgroup) bool { return g.Path == root+"/system.slice/keepalived.service" }
	found := map[int]procfs.ProcStat{}
	for _, p := range all {
		groups, _ := p.Cgroups() // it may have exited
		if stat, err := p.Stat(); err == nil && stat.State != "Z" && slices.ContainsFunc(groups, isService) {
			found[p.PID] = stat
		}
	}
	return found, nil
}

// systemdCgroup returns the root of systemd's cgroups, which is empty except in some containers.
func systemdCgroup() (string, error) {
	manager, err := procfs.NewProc(1)
	if err != nil {
		return "", err
	}

	groups, err := manager.Cgroups()
	for _, g := range groups {
		if root, is := strings.CutSuffix(g.Path, "/init.scope"); is {
			return root, nil
		}
	}
	return "", err
}

// daemonsAmong omits keepalived and the scripts that still run, which descend from its VRRP or checker process. A daemon has
// been adopted by keepalived's main process, which is a subreaper, or by systemd.
func daemonsAmong(processes map[int]procfs.ProcStat) (daemons []procfs.ProcStat) {
	for _, p := range processes {
		ancestor, inService := p, true
		for inService && ancestor.Comm != "keepalived" {
			ancestor, inService = processes[ancestor.PPID]
		}

		isScript := inService && processes[ancestor.PPID].Comm == "keepalived"
		if p.Comm != "keepalived" && !isScript {
			daemons = append(daemons, p)
		}
	}
	return daemons
}

func startScope(ctx context.Context, pids []uint32) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	manager, err := systemd.NewWithContext(ctx)
	if err != nil {
		return err
	}
	defer manager.Close()

	name := fmt.Sprintf("keepalived-daemons-%d.scope", slices.Min(pids))
	properties := []systemd.Property{systemd.PropDescription("Daemons that keepalived's scripts started"), systemd.PropPids(pids...)}
	results := make(chan string, 1)
	if _, err := manager.StartTransientUnitContext(ctx, name, "fail", properties, results); err != nil {
		return err
	}

	select {
	case <-ctx.Done():
		return ctx.Err()
	case result := <-results:
		if result != "done" {
			return fmt.Errorf("start %s: %s", name, result)
		}
		return nil
	}
}
