package lab

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// A network's name is the name of its directory and the prefix of its namespaces. It includes the creator's PID, which
// distinguishes the leftovers of a killed process from networks in use. The namespace directory is the only record of which
// networks exist.
const networkPrefix = "lvslab"

// networkName returns the name of the nth network of a process.
func networkName(pid, n int) string {
	return fmt.Sprintf("%s-%d-%d", networkPrefix, pid, n)
}

// networkDir returns the path of a network's directory.
func networkDir(network string) string { return filepath.Join("/run", network) }

// networkOf returns a namespace's network and the PID of its creator. ok is false if the lab did not create it.
func networkOf(namespace string) (network string, pid int, ok bool) {
	parts := strings.SplitN(namespace, "-", 4)
	if len(parts) != 4 || parts[0] != networkPrefix {
		return "", 0, false
	}
	pid, err := strconv.Atoi(parts[1])
	if err != nil {
		return "", 0, false
	}
	n, err := strconv.Atoi(parts[2])
	return networkName(pid, n), pid, err == nil
}

// removeLeftovers removes the networks of dead processes on a best-effort basis.
func removeLeftovers() {
	for _, name := range namespacesMadeBy(func(pid int) bool { return errors.Is(unix.Kill(pid, 0), unix.ESRCH) }) {
		destroyNamespace(name)
	}
}

// removeNetworksOf removes all networks of a process. Its remaining tests may still be creating new ones.
func removeNetworksOf(pid int) {
	for range 100 {
		names := namespacesMadeBy(func(p int) bool { return p == pid })
		if len(names) == 0 {
			return
		}
		for _, name := range names {
			destroyNamespace(name)
		}
	}
}

func namespacesMadeBy(wanted func(pid int) bool) (names []string) {
	entries, _ := os.ReadDir(namespaceDir)
	for _, entry := range entries {
		if _, pid, ok := networkOf(entry.Name()); ok && wanted(pid) {
			names = append(names, entry.Name())
		}
	}
	return names
}

// destroyNamespace kills the processes in a namespace, and removes the namespace and its network's directory.
func destroyNamespace(name string) {
	_ = killProcessesIn(name)
	_ = removeNamespace(name)
	if network, _, ok := networkOf(name); ok {
		_ = os.RemoveAll(networkDir(network))
	}
}

// killTimeout is how long a killed process may take to exit: it may be in a slow system call.
const killTimeout = 10 * time.Second

// killProcessesIn kills all other processes in the named namespaces, and waits for them to exit.
func killProcessesIn(names ...string) error {
	inodes := map[uint64]bool{}
	for _, name := range names {
		if inode, err := inodeOf(filepath.Join(namespaceDir, name)); err == nil {
			inodes[inode] = true
		}
	}
	for deadline := time.Now().Add(killTimeout); ; time.Sleep(time.Millisecond) {
		pids, err := processesIn(names, inodes)
		if err != nil || len(pids) == 0 {
			return err
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("processes %v do not end", pids)
		}
		for _, pid := range pids {
			_ = unix.Kill(pid, unix.SIGKILL) // it may already have exited
		}
	}
}

// processesIn returns the processes that are in one of the namespaces, or are entering one. Zombies are in no namespace.
func processesIn(names []string, inodes map[uint64]bool) (pids []int, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil || pid == os.Getpid() {
			continue
		}
		// In this order: a process that is no longer entering has arrived.
		if isEntering(entry.Name(), names) {
			pids = append(pids, pid)
		} else if inode, err := inodeOf(filepath.Join("/proc", entry.Name(), "ns/net")); err == nil && inodes[inode] {
			pids = append(pids, pid)
		}
	}
	return pids, nil
}

// isEntering reports whether a process is the ip netns exec of Host.Command, before it execs the command.
func isEntering(pid string, names []string) bool {
	arguments, err := os.ReadFile(filepath.Join("/proc", pid, "cmdline"))
	if err != nil {
		return false
	}
	argv := strings.Split(string(arguments), "\x00")
	return len(argv) > 3 && argv[1] == "netns" && argv[2] == "exec" && slices.Contains(names, argv[3])
}

// inodeOf returns the inode number that identifies a namespace. All namespaces are on one file system.
func inodeOf(path string) (uint64, error) {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return 0, err
	}
	return stat.Ino, nil
}
