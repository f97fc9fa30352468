package store

import (
	"errors"
	"fmt"
	"os"

	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
)

// copyAttempts is how often LayoutOf reads a file that changes meanwhile.
const copyAttempts = 5

// LayoutOf returns the number of the layout of a file, which an agent may have open: see SchemaVersion. Another version
// may have written it.
func LayoutOf(path string) (layout uint64, err error) {
	for range copyAttempts {
		layout, err = layoutOfCopy(path)
		if _, damaged := errors.AsType[*DamagedError](err); !damaged {
			break
		}
	}
	return layout, err
}

// layoutOfCopy reads the layout from a copy in memory, because the agent that runs has the file locked.
func layoutOfCopy(path string) (layout uint64, err error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return 0, fmt.Errorf("read the state: %w", err)
	}
	copied, err := memoryFile(data)
	if err != nil {
		return 0, err
	}

	err = recoverFaults(func() error {
		db, err := bbolt.Open(path, 0, &bbolt.Options{
			ReadOnly: true,
			OpenFile: func(string, int, os.FileMode) (*os.File, error) { return copied, nil },
		})
		if err != nil {
			return err
		}

		tree := &pages{data: data, size: db.Info().PageSize, seen: map[uint64]bool{}}
		viewErr := db.View(func(tx *bbolt.Tx) error {
			if err := verify(tx, tree); err != nil {
				return err
			}
			layout, err = number(tx, keySchema)
			return err
		})
		return errors.Join(viewErr, db.Close())
	})
	return layout, explainOpenError(path, err)
}

// memoryFile returns an anonymous in-memory file.
func memoryFile(data []byte) (*os.File, error) {
	fd, err := unix.MemfdCreate("state", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("create a file in memory: %w", err)
	}
	f := os.NewFile(uintptr(fd), "state")
	if _, err := f.Write(data); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
