package soak

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

func diskFull() fault {
	return fault{
		name: "disk-full", description: "the disk with the agent's state is full", hosts: directors(), part: "disk",
		least: time.Second, most: 8 * time.Second, logs: []string{"no space left on device", "disk"},
		begin: func(_ context.Context, s *site, host string) error {
			return fill(filepath.Join(s.directors[host].StateDir(), "fill"))
		},
		end: func(_ context.Context, s *site, host string) error {
			return os.Remove(filepath.Join(s.directors[host].StateDir(), "fill"))
		},
	}
}

// fill takes all the room of a disk.
func fill(path string) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	for size := 64 << 10; size > 0; {
		if _, err := f.Write(make([]byte, size)); errors.Is(err, syscall.ENOSPC) {
			size /= 2
		} else if err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return f.Close()
}
