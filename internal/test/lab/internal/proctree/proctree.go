// Package proctree lists the descendants of a process.
package proctree

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Descendants returns pid followed by its direct and indirect children.
func Descendants(pid int) (family []int, err error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	children := map[int][]int{}
	for _, entry := range entries {
		child, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		stat, err := os.ReadFile(filepath.Join("/proc", entry.Name(), "stat"))
		if err != nil {
			continue // the process has exited
		}
		// The name, in parentheses, may have any character.
		rest := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		if parent, err := strconv.Atoi(rest[1]); err == nil {
			children[parent] = append(children[parent], child)
		}
	}
	family = []int{pid}
	for i := 0; i < len(family); i++ {
		family = slices.Concat(family, children[family[i]])
	}
	return family, nil
}
